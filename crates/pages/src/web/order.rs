//! Orders pieces of data for a compressor, which needs fewer bits to repeat something that is near.
//!
//! The next piece is always the one that has the largest share of its *phrases* in common with the latest ones.

use std::collections::{BTreeSet, HashMap};

const PHRASE_BYTES: usize = 6;
/// A phrase that more pieces have says little about them, and takes long to count.
const OWNERS_MAX: usize = 1_000;
/// The share of a piece's score that remains after each step, and the score at which it is forgotten.
const FADING: f32 = 0.97;
const SCORE_MIN: f32 = 1e-4;
/// Every piece counts as this many phrases longer, so that a tiny one doesn't win by chance.
const PADDING: f32 = 4.0;

/// Returns the index of each piece once. The same pieces always get the same order.
pub fn by_similarity(pieces: &[&[u8]]) -> Vec<usize> {
    let phrases = Vec::from_iter(pieces.iter().copied().map(phrases_of));
    let mut owners: HashMap<u64, Vec<usize>> = HashMap::new();
    for (piece, phrases) in phrases.iter().enumerate() {
        phrases.iter().for_each(|phrase| owners.entry(*phrase).or_default().push(piece));
    }
    owners.retain(|_, owners| (2..=OWNERS_MAX).contains(&owners.len()));

    let (mut is_placed, mut scores) = (vec![false; pieces.len()], vec![0.0_f32; pieces.len()]);
    let (mut order, mut candidates, mut rest) = (Vec::new(), Vec::new(), 0..pieces.len());
    loop {
        let best = candidates.iter().copied().max_by(|a: &usize, b: &usize| scores[*a].total_cmp(&scores[*b]));
        let Some(next) = best.or_else(|| rest.find(|piece| !is_placed[*piece])) else { return order };
        order.push(next);
        is_placed[next] = true;
        candidates.retain(|&piece| {
            scores[piece] *= if is_placed[piece] || scores[piece] < SCORE_MIN { 0.0 } else { FADING };
            scores[piece] > 0.0
        });
        for owners in phrases[next].iter().filter_map(|phrase| owners.get(phrase)) {
            let rarity = (owners.len() as f32).sqrt().recip();
            for &piece in owners.iter().filter(|piece| !is_placed[**piece]) {
                candidates.extend((scores[piece] == 0.0).then_some(piece));
                scores[piece] += rarity / (phrases[piece].len() as f32 + PADDING);
            }
        }
    }
}

/// Returns the hashes of a quarter of the phrases. All pieces choose the same ones.
fn phrases_of(piece: &[u8]) -> BTreeSet<u64> {
    let mix = |hash: u64, byte: &u8| hash.wrapping_add((*byte).into()).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    piece.windows(PHRASE_BYTES).map(|phrase| phrase.iter().fold(0, mix)).filter(|hash| hash >> 62 == 0).collect()
}
