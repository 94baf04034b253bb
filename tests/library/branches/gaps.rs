//! A player gets a friend's work in a snapshot, and the friend vanishes before the commands behind it have followed.

use crate::lab::*;

const FRIENDS_NUMBERS: std::ops::Range<u32> = 100..160;
const PLAYERS_NUMBER: u32 = 1;

struct Story {
    lab: Lab,
    owner: Guest,
    friend: Guest,
    player: Guest,
}

impl Story {
    /// Cuts everybody off from each other at the moment when the player has arrived on the friend's branch.
    fn begin() -> Self {
        let mut lab = Lab::with(1, compacting(), |room| room.go_on(board()));
        let [owner, friend, player] = lab.gather();
        lab.cut(&[owner]);
        lab.cut(&[friend]);
        lab.wait(5);
        lab.toil(owner, 200);
        lab.write(friend, FRIENDS_NUMBERS);
        lab.wait(2);
        lab.split(&[owner]);
        lab.until(15, |lab| {
            let has_log = lab.node(player, |node| node.commit()) == lab.node(friend, |node| node.commit());
            lab.branch(player) == lab.branch(friend) && has_log
        });
        lab.cut(&[friend]);
        Self { lab, owner, friend, player }
    }

    fn go_on_without_friend(&mut self) {
        self.lab.kill(self.friend);
        self.lab.wait(5);
        self.lab.write(self.player, [PLAYERS_NUMBER]);
        self.lab.wait(1);
    }
}

fn all_numbers() -> Vec<u32> {
    FRIENDS_NUMBERS.chain([PLAYERS_NUMBER]).collect()
}

#[test]
fn the_players_work_waits_in_a_copy_until_the_friend_is_back() {
    let mut story = Story::begin();
    story.go_on_without_friend();
    assert_eq!(story.lab.meet(), [0; 0]);
    assert_eq!(story.lab.numbers_in_copies(story.player), all_numbers());
    story.lab.restart(story.friend);
    assert_eq!(story.lab.meet(), all_numbers());
}

#[test]
fn the_players_work_does_not_wait_for_a_friend_who_was_removed() {
    let mut story = Story::begin();
    story.lab.room(story.owner).remove(story.lab.id(story.friend)).unwrap();
    story.go_on_without_friend();
    assert_eq!(story.lab.meet(), [PLAYERS_NUMBER]);
    assert_eq!(story.lab.numbers_in_copies(story.player), all_numbers());
}

#[test]
fn half_a_second_is_enough_although_the_first_question_is_lost() {
    let mut story = Story::begin();
    story.lab.run_for(ms(100));
    story.lab.split(&[story.owner]);
    story.lab.run_for(ms(400));
    story.go_on_without_friend();
    assert_eq!(story.lab.meet(), all_numbers());
}
