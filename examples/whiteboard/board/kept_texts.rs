//! What this person has written, until the room has accepted it. A stroke is quickly drawn again, but a text isn't.

use super::{Content, ElementId};
use bevy_quorum::prelude::Proposal;
use std::collections::BTreeMap;

#[derive(Default)]
pub struct KeptTexts {
    /// The latest text of each element, with its proposal. A text without one is lost.
    texts: BTreeMap<ElementId, (Content, Option<Proposal>)>,
    has_new_loss: bool,
}

impl KeptTexts {
    /// Keeps an element's text until this proposal is settled. Without a proposal, the text is lost already.
    pub fn keep(&mut self, id: ElementId, text: Option<Content>, proposal: Option<Proposal>) {
        self.has_new_loss |= text.is_some() && proposal.is_none();
        self.texts.remove(&id);
        self.texts.extend(text.map(|text| (id, (text, proposal))));
    }

    /// Adds the next piece of a long text.
    pub(super) fn extend(&mut self, id: ElementId, more: &str, proposal: Proposal) {
        let longer = self.texts.get(&id).and_then(|(text, _)| Content::try_from([text.as_str(), more].concat()).ok());
        self.keep(id, longer, Some(proposal));
    }

    pub(super) fn settle(&mut self, settled: Proposal, is_accepted: bool) {
        self.texts.retain(|_, (_, proposal)| {
            let is_settled = proposal.take_if(|proposal| *proposal == settled).is_some();
            self.has_new_loss |= is_settled && !is_accepted;
            !(is_settled && is_accepted)
        });
    }

    /// Returns the lost texts as paragraphs, if there is a new one. They are forgotten once no more can follow.
    pub fn take_lost(&mut self) -> Option<String> {
        let lost = || self.texts.values().filter(|(_, proposal)| proposal.is_none()).map(|(text, _)| text.as_str());
        let paragraphs = std::mem::take(&mut self.has_new_loss).then(|| lost().collect::<Vec<_>>().join("\n\n"));
        if lost().count() == self.texts.len() {
            self.texts.clear();
        }
        paragraphs
    }
}
