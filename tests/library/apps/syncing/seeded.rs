//! Random matches with loss, freezes and killed directors. `SYNC_SEEDS` sets how many.

use super::bank::*;
use std::collections::HashMap;

#[test]
fn disturbed_directors_conserve_the_sum_and_take_each_message_once() {
    for seed in crate::seeds::seeds("SYNC_SEEDS", 6) {
        println!("SYNC_SEEDS={seed}..{}", seed + 1);
        play(seed);
    }
}

fn play(seed: u64) {
    let game = move |app: &mut App| {
        bank(app);
        if seed % 2 == 1 {
            app.predict::<Deposit>();
        }
    };
    let conditions = Conditions { loss_permille: 50, ..Conditions::round_trip(ms(20 + seed % 4 * 40)) };
    // Frames are shorter or longer than fixed steps.
    let mut party =
        Party::new(seed, game).over(conditions).frame(ms([12, 25, 40][seed as usize % 3])).without_restores();
    let guests: [Guest; 3] = party.gather();
    party.run_for(ms(1_000));
    let mut sent = HashMap::<u64, Vec<u32>>::new();
    let mut fault = seed;
    for _ in 0..4 {
        let victim = party.director().filter(|_| fault % 5 != 4).unwrap_or(guests[fault as usize % 3]);
        // The victim's own messages have to reach its disk before it dies.
        order(&mut party, 300, Some(victim), &mut sent);
        let length = 300 + fault / 7 % 2_500;
        match fault / 5 % 4 {
            0 => party.freeze(victim, ms(length)),
            1 => party.cut_off(victim),
            _ => party.kill(victim),
        }
        fault = order(&mut party, length, None, &mut sent);
        party.network().heal();
        if !party.players().contains(&victim) {
            party.restart(victim);
        }
        order(&mut party, 1_000, None, &mut sent);
    }
    party.join();
    let is_complete =
        |party: &mut Party| party.players().iter().all(|it| party.world(*it).resource::<Ledger>().0 == sent);
    party.run_until(ms(30_000), is_complete);
    party.run_for(ms(1_000));
    for guest in party.players() {
        assert_eq!(party.world(guest).resource::<Ledger>().0, sent, "{guest:?}");
    }
}

/// Lets players send orders and deposits for a while. Returns a random number.
fn order(party: &mut Party, milliseconds: u64, silent: Option<Guest>, sent: &mut HashMap<u64, Vec<u32>>) -> u64 {
    let mut last = 0;
    party.play_for(ms(milliseconds), |party, guest, random| {
        last = random();
        if last % 3 == 0 && Some(guest) != silent {
            let numbers = sent.entry(party.room(guest).status().node.unwrap().0).or_default();
            party.world(guest).write_message(Order(numbers.len() as u32));
            numbers.push(numbers.len() as u32);
        } else if last % 23 == 1 {
            party.propose(guest, Deposit);
        }
    });
    last
}
