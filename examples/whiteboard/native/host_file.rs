//! Stores the host for new boards next to this person's boards.

use crate::editor::sharing::NewBoardHost;
use bevy::prelude::*;
use std::{fs, path::Path};

const FILE: &str = "host";

/// Uses the stored host unless the command line has named one, and stores any that is chosen in the window.
pub fn keep_host(app: &mut App, boards: &Path) {
    let path = boards.join(FILE);
    let mut host = app.world_mut().resource_mut::<NewBoardHost>();
    if host.0.is_none() {
        *host = fs::read_to_string(&path).ok().and_then(|text| NewBoardHost::typed(&text).ok()).unwrap_or_default();
    }
    app.add_systems(Last, move |host: Res<NewBoardHost>| {
        if host.is_changed()
            && !host.is_added()
            && let Err(error) = fs::write(&path, host.0.as_deref().unwrap_or_default())
        {
            warn!("the host for new boards can't be stored in {}: {error}", path.display());
        }
    });
}
