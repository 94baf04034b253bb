//! Profiles for short matches. A folder has one for each program that runs at the same time: `1/`, `2/` and so on, each
//! beside a file that its program locks.

use super::{Profile, private};
use crate::mutex::lock;
use std::{
    collections::BTreeMap,
    fs::File,
    path::{Path, PathBuf},
    sync::Mutex,
};

const PROGRAMS_MAX: usize = 64;
/// The number of earlier rooms that a profile keeps when a program takes it.
const ROOMS_KEPT: usize = 16;

struct Claim {
    folder: PathBuf,
    _lock: File,
}

/// Returns this program's profile in `parent`, unless that can't be written or all profiles are in use.
pub(crate) fn match_profile(parent: &Path) -> Option<PathBuf> {
    static CLAIMS: Mutex<BTreeMap<PathBuf, Option<Claim>>> = Mutex::new(BTreeMap::new());
    let mut claims = lock(&CLAIMS);
    let claim = claims.entry(parent.to_owned()).or_insert_with(|| claim(parent));
    claim.as_ref().map(|claim| claim.folder.clone())
}

fn claim(parent: &Path) -> Option<Claim> {
    private::create_folder(parent).ok()?;
    (1..=PROGRAMS_MAX).find_map(|number| {
        let folder = parent.join(number.to_string());
        let file = private::open_or_create(&folder.with_extension("lock")).ok()?;
        file.try_lock().ok()?;
        Profile(&folder).keep_latest_rooms(ROOMS_KEPT);
        Some(Claim { folder, _lock: file })
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::wire::ClusterId;
    use std::time::{Duration, SystemTime};

    #[test]
    fn a_program_keeps_its_profile_and_the_next_one_gets_another() {
        let parent = tempfile::tempdir().unwrap();
        assert_eq!(match_profile(parent.path()).unwrap(), parent.path().join("1"));
        assert_eq!(claim(parent.path()).unwrap().folder, parent.path().join("2"));
        assert_eq!(match_profile(parent.path()).unwrap(), parent.path().join("1"));
    }

    #[test]
    fn there_is_no_profile_where_no_folder_can_be_made() {
        let file = tempfile::NamedTempFile::new().unwrap();
        assert_eq!(match_profile(&file.path().join("profiles")), None);
    }

    #[test]
    #[cfg(unix)]
    fn a_lock_that_is_a_symbolic_link_is_left_alone() {
        let parent = tempfile::tempdir().unwrap();
        let letter = parent.path().join("letter");
        std::fs::write(&letter, "Dear Ada").unwrap();
        std::os::unix::fs::symlink(&letter, parent.path().join("1.lock")).unwrap();
        assert_eq!(match_profile(parent.path()).unwrap(), parent.path().join("2"));
        assert_eq!(std::fs::read_to_string(letter).unwrap(), "Dear Ada");
    }

    #[test]
    fn the_key_and_the_latest_rooms_stay() {
        let parent = tempfile::tempdir().unwrap();
        let folder = parent.path().join("1");
        let profile = Profile(&folder);
        let key = profile.key().unwrap();
        let rooms = [(); ROOMS_KEPT + 3].map(|()| ClusterId::random());
        for (hours_ago, room) in (0..).zip(rooms) {
            private::create_folder(&profile.room(room)).unwrap();
            profile.enter(room).unwrap();
            let mark = File::create(folder.join(format!("entered/{room}"))).unwrap();
            mark.set_modified(SystemTime::now() - Duration::from_hours(hours_ago)).unwrap();
        }
        claim(parent.path()).unwrap();
        assert!(rooms.iter().filter(|room| profile.room(**room).exists()).eq(&rooms[..ROOMS_KEPT]));
        assert!(rooms.iter().all(|room| profile.has_entered(*room)));
        assert_eq!(profile.key().unwrap(), key);
    }
}
