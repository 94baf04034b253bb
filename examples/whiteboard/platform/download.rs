//! Saves a file where this person finds downloads.

/// Returns a sentence that says where the file is.
#[cfg(not(target_arch = "wasm32"))]
pub fn download(ending: &str, _: &str, file: &[u8]) -> Result<String, String> {
    use std::{fs::File, io::Write};

    let folders = directories::UserDirs::new().ok_or("this system has no home folder")?;
    let folder = folders.download_dir().filter(|folder| folder.is_dir()).unwrap_or(folders.home_dir());
    // Never replaces a file.
    for number in 1..1_000 {
        let name = if number == 1 { format!("whiteboard.{ending}") } else { format!("whiteboard {number}.{ending}") };
        let path = folder.join(name);
        match File::create_new(&path) {
            Ok(mut created) => {
                created.write_all(file).map_err(|error| error.to_string())?;
                return Ok(format!("Saved as {}", path.display()));
            }
            Err(error) if error.kind() == std::io::ErrorKind::AlreadyExists => {}
            Err(error) => return Err(error.to_string()),
        }
    }
    Err(format!("there are too many boards in {}", folder.display()))
}

#[cfg(target_arch = "wasm32")]
pub fn download(ending: &str, media_type: &str, file: &[u8]) -> Result<String, String> {
    super::browser::document::download(&format!("whiteboard.{ending}"), media_type, file)?;
    Ok("Saved in your downloads".to_owned())
}
