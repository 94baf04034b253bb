//! Scripts: what the supervisor's buttons do, at given times.

use super::{PLAYERS_MAX, network::Network};
use std::{collections::VecDeque, time::Duration};

const TIME_MAX: Duration = Duration::from_secs(24 * 60 * 60);
const ACTIONS: &str = "network NAME, kill-leader, kill N, restart [N], cut-off N, reconnect [N], split N…, join, freeze N, thaw [N], add, rebuild, new-match, end";

/// Something that the supervisor does. Players count from one, and `None` means all that it applies to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    Network(Network),
    KillLeader,
    Kill(usize),
    Restart(Option<usize>),
    CutOff(usize),
    Reconnect(Option<usize>),
    /// Makes some players a group of their own. Bit N stands for player N.
    Split(u32),
    Join,
    Freeze(usize),
    Thaw(Option<usize>),
    Add,
    Rebuild,
    NewMatch,
    /// Does nothing, so that the script lasts until then.
    End,
}

impl Action {
    /// After these, no player is apart, cut off or frozen.
    pub const GATHER: [Self; 3] = [Self::Join, Self::Reconnect(None), Self::Thaw(None)];
}

/// The actions that are left, each with its time since all players have entered the room.
#[derive(Debug, PartialEq, Eq)]
pub struct Script(pub(super) VecDeque<(Duration, Action)>);

impl Script {
    /// Reads steps such as `10s kill-leader`, which are separated by commas, semicolons or lines.
    pub fn parse(text: &str, mut players: usize) -> Result<Self, String> {
        let mut steps = VecDeque::<(Duration, Action)>::new();
        for step in text.split([',', ';', '\n']).map(str::trim).filter(|step| !step.is_empty()) {
            let (time, action) = parse_step(step, players).map_err(|problem| format!("in {step:?}, {problem}"))?;
            match steps.back() {
                Some((_, Action::End)) => return Err(format!("{step:?} comes after the end")),
                Some((before, _)) if *before > time => {
                    return Err(format!("{step:?} is earlier than the step before it"));
                }
                _ => steps.push_back((time, action)),
            }
            players += usize::from(action == Action::Add);
        }
        if steps.is_empty() {
            Err("there are no steps; write, for example, \"10s end\"".into())
        } else {
            Ok(Self(steps))
        }
    }
}

fn parse_step(step: &str, players: usize) -> Result<(Duration, Action), String> {
    let words: Vec<_> = step.split_whitespace().collect();
    let time = parse_time(words[0]).ok_or("the first word must be a time of up to a day, such as 5s or 500ms")?;
    let player = |word: &str| {
        let number = word.parse().ok().filter(|number| (1..=players).contains(number));
        number.ok_or(format!("{word:?} must be the number of a player, from 1 to {players}"))
    };
    let one_or_all = |words: &[&str]| words.first().copied().map(player).transpose();
    let action = match words[1..] {
        ["network", name] => {
            Action::Network(Network::named(name).ok_or("the networks are lan, wifi, home, mobile and awful")?)
        }
        ["kill-leader"] => Action::KillLeader,
        ["kill", number] => Action::Kill(player(number)?),
        ["cut-off", number] => Action::CutOff(player(number)?),
        ["split", _, ..] => {
            Action::Split(words[2..].iter().try_fold(0, |group, word| player(word).map(|it: usize| group | 1 << it))?)
        }
        ["join"] => Action::Join,
        ["freeze", number] => Action::Freeze(player(number)?),
        ["restart"] | ["restart", _] => Action::Restart(one_or_all(&words[2..])?),
        ["reconnect"] | ["reconnect", _] => Action::Reconnect(one_or_all(&words[2..])?),
        ["thaw"] | ["thaw", _] => Action::Thaw(one_or_all(&words[2..])?),
        ["add"] if players < PLAYERS_MAX => Action::Add,
        ["add"] => return Err(format!("a playtest has at most {PLAYERS_MAX} players")),
        ["rebuild"] => Action::Rebuild,
        ["new-match"] => Action::NewMatch,
        ["end"] => Action::End,
        _ => return Err(format!("the time must be followed by one of: {ACTIONS}")),
    };
    Ok((time, action))
}

fn parse_time(word: &str) -> Option<Duration> {
    let (number, unit) = word.strip_suffix("ms").map_or((word.strip_suffix('s')?, 1.0), |number| (number, 0.001));
    Duration::try_from_secs_f64(number.parse::<f64>().ok()? * unit).ok().filter(|time| *time <= TIME_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn steps_have_a_time_and_an_action() {
        let script = Script::parse("500ms network Wi-Fi, 1.5s kill-leader; 2s add\n 2s  cut-off 4, 3s restart,", 3);
        let times = [500, 1_500, 2_000, 2_000, 3_000].map(Duration::from_millis);
        let actions =
            [Action::Network(Network::Wifi), Action::KillLeader, Action::Add, Action::CutOff(4), Action::Restart(None)];
        assert_eq!(script, Ok(Script(times.into_iter().zip(actions).collect())));
    }

    #[test]
    fn a_mistake_names_its_step_and_what_is_expected() {
        for (script, expected) in [
            ("5 kill-leader", "in \"5 kill-leader\", the first word must be a time"),
            ("-1s end", "must be a time"),
            ("nans end", "must be a time"),
            ("1e30s end", "must be a time"),
            ("5s", "must be followed by one of: network NAME"),
            ("5s kill", "must be followed by one of"),
            ("5s kill 4", "\"4\" must be the number of a player, from 1 to 3"),
            ("5s split", "must be followed by one of"),
            ("5s split 1 4", "from 1 to 3"),
            ("5s thaw 0", "from 1 to 3"),
            ("5s network dial-up", "the networks are"),
            ("5s add, 4s end", "\"4s end\" is earlier"),
            ("5s end, 6s add", "comes after the end"),
            (" , ", "there are no steps"),
            (&"1s add,".repeat(14), "at most 16 players"),
        ] {
            assert!(Script::parse(script, 3).is_err_and(|error| error.contains(expected)), "{script}");
        }
    }
}
