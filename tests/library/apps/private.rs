//! Whispers and messages to one member, and hidden values.

use crate::coins::*;
use crate::room_kinds;
use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_quorum::{
    playtest::{FRAME, Party},
    prelude::*,
    replicate::{MessageError, Received, Undelivered},
    state::{Hidden, HiddenKey},
};
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize, Portable)]
struct Text(String);

#[derive(Component, Clone, Serialize, Deserialize, Portable)]
struct Hand(Hidden<Vec<u8>>);

#[derive(Serialize, Deserialize, Portable)]
struct Show(HiddenKey);

fn game(app: &mut App) {
    coins(app);
    app.add_whisper::<Text>().add_private_message::<Text>().replicate::<Hand>();
    app.add_observer(|text: On<Whispered<Text>>, mut notes: ResMut<Notes>| notes.0.push(text.value.0.clone()));
    app.add_observer(|text: On<Received<Text>>, mut notes: ResMut<Notes>| notes.0.push(text.value.0.clone()));
    app.add_observer(|lost: On<Undelivered>, mut notes: ResMut<Notes>| notes.0.push(format!("lost {}", lost.name)));
    app.add_command(|hand: In<Decided<Hand>>, mut room: RoomCommands| {
        room.spawn(Hand::clone(&hand));
        Ok(())
    });
    app.add_command(|show: In<Decided<Show>>, hands: Shared<&Hand>, mut total: ResMut<Total>| {
        total.0 += hands.single()?.1.0.open(show.author, &show.value.0)?.into_iter().map(u32::from).sum::<u32>();
        Ok(())
    });
}

#[test]
fn a_whisper_to_one_member_reaches_only_that_one() {
    let mut party = Party::new(7, game);
    let [ada, bob, cleo] = party.gather();
    party.room(bob).whisper_to(node(&party, cleo), &Text("psst".into())).unwrap();
    party.run_for(secs(1));
    assert_eq!([ada, bob, cleo].map(|guest| notes(&mut party, guest).concat()), ["", "", "psst"]);
}

#[test]
fn whispers_of_one_frame_do_not_drop_each_other() {
    let mut party = Party::new(7, game).over(internet(0));
    let [ada, bob] = party.gather();
    for _ in 0..60 {
        (0..5).for_each(|unit| party.room(ada).whisper(&Text(unit.to_string())).unwrap());
        party.run_for(FRAME);
    }
    party.run_for(secs(1));
    assert_eq!(notes(&mut party, bob).concat(), "01234".repeat(60));
}

#[test]
fn messages_arrive_once_and_in_order_on_a_bad_line() {
    let mut party = Party::new(7, game).over(internet(150));
    let [ada, bob, cleo] = party.gather();
    let texts: Vec<_> = (0..200).map(|number| number.to_string()).collect();
    for (number, text) in texts.iter().enumerate() {
        match number {
            50 => cut_off(&party, cleo),
            150 => party.network().heal(),
            _ => {}
        }
        party.room(bob).send_to(node(&party, cleo), &Text(text.clone())).unwrap();
        party.run_for(ms(30));
    }
    party.run_for(secs(15));
    assert_eq!([ada, bob, cleo].map(|guest| notes(&mut party, guest)), [vec![], vec![], texts]);
}

#[test]
fn messages_go_on_after_either_end_restarts() {
    let mut party = Party::new(7, game);
    let [_, bob, cleo] = party.gather();
    let mut heard = String::new();
    for (text, restarted) in [("a", cleo), ("b", bob), ("c", cleo)] {
        party.room(bob).send_to(node(&party, cleo), &Text(text.into())).unwrap();
        party.run_for(secs(1));
        heard.extend(std::mem::take(&mut party.app(cleo).world_mut().resource_mut::<Notes>().0));
        party.kill(restarted);
        party.restart(restarted);
        party.run_for(secs(3));
    }
    assert_eq!(heard, "abc");
}

#[test]
fn a_message_that_cannot_arrive_is_reported() {
    let mut party = Party::new(7, game);
    let [ada, _, cleo] = party.gather();
    let to = node(&party, cleo);
    assert!(matches!(party.room(ada).send_to(to, &Text("x".repeat(1_000))), Err(MessageError::TooLarge { .. })));
    party.kill(cleo);
    party.room(ada).send_to(to, &Text("hello?".into())).unwrap();
    party.run_for(secs(35));
    assert_eq!(notes(&mut party, ada), ["lost text"]);
}

#[test]
fn only_its_author_can_read_a_hidden_hand_until_it_is_shown() {
    let mut party = room_kinds::new_party(7, game);
    let [ada, bob, _] = room_kinds::gather(&mut party);
    party.room(bob).propose(&Hand(party.room(bob).hide(&vec![3, 4]).unwrap())).unwrap();
    let hand = party.agree(|world| world.query::<&Hand>().single(world).unwrap().0.clone());
    assert_eq!((party.room(ada).peek(&hand), party.room(ada).key_of(&hand)), (None, None));

    party.kill(bob);
    party.restart(bob);
    party.run_for(secs(3));
    assert_eq!(party.room(bob).peek(&hand), Some(vec![3, 4]));
    let key = party.room(bob).key_of(&hand).unwrap();
    for player in [ada, bob] {
        party.room(player).propose(&Show(key.clone())).unwrap();
    }
    assert_eq!(party.agree(|world| world.resource::<Total>().0), 7);
    assert!(matches!(outcomes(&mut party, ada)[..], [.., Outcome::Rejected { .. }]), "nobody can claim another's hand");
}

room_kinds::in_every_kind_of_room!(only_its_author_can_read_a_hidden_hand_until_it_is_shown,);
