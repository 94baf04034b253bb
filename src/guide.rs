//! The manual. Read the first four pages in this order, and the others when you need them.
//!
//! | page | answers |
//! |---|---|
//! | [`install`] | How do I add the crate to my game? |
//! | [`tutorial`] | How do I make a single-player game multiplayer? |
//! | [`choosing`] | Which kind of room suits my game, and what works in it? |
//! | [`games`] | How do I share state, run a lobby, test my game and ship an update? |
//! | [`lasting_worlds`] | How do friends share a world for weeks? How do I save and load it? |
//! | [`realtime`] | How do I get smooth movement and physics? |
//! | [`finding_rooms`] | How do players get in without a link? |
//! | [`networking`], [`hosting`], [`broadcasts`] | How do players connect? How do I run a server? How can many people watch? |
//! | [`web`] | How do I build my game as a web page? |
//! | [`playtests`], [`supervisor`] | How do I try my game with several players? |
//! | [`troubleshooting`], [`limits`] | What does this error mean? How large can things be? |
//! | [`security`], [`compatibility`] | Whom do I have to trust? What keeps working when this crate is updated? |
//! | [`glossary`] | What does this word mean? |

bevy_quorum_macros::guide_modules! {
    "../docs";
    broadcasts, choosing, compatibility, finding_rooms, games, glossary, hosting, install, lasting_worlds, limits, networking,
    playtests, realtime, security, supervisor, troubleshooting, tutorial, web,
}
