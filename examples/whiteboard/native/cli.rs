//! The command line.

use super::errors::Failure;
use crate::{
    editor::sharing::Sharing,
    formats::{Format, ImageOptions},
};
use bevy_quorum::{
    lobby::{Code, LobbyError, Place},
    raft::Permission,
    wire::Invitation,
};
use clap::Parser;
use std::{net::SocketAddr, path::PathBuf, time::Duration};

/// Draw together. Without a link, opens the board in DIR, the one that was open last, or a new one. With a link,
/// joins that board. Prints `invite: LINK`, and does so again whenever the board gets a new link.
#[derive(Parser, Clone, Debug, PartialEq)]
#[command(name = "whiteboard", version)]
pub struct Arguments {
    /// The link or the code of the board to join. A code is looked for on the local network, at --signal, and with --online
    pub invitation: Option<String>,
    /// The name that other people see
    #[arg(long)]
    pub name: Option<String>,
    /// The folder that stores the board on this machine; by default one in your home folder
    #[arg(long, value_name = "DIR")]
    pub data: Option<PathBuf>,
    /// Where this machine's own signaling server listens; people who join find the board there
    #[arg(long, value_name = "ADDR:PORT")]
    pub listen: Option<SocketAddr>,
    /// A signaling server to use: ws://host:port or wss://host. Can be repeated, and combined with --listen: people can
    /// join through any of the servers
    #[arg(long, value_name = "URL", value_parser = websocket_url)]
    pub signal: Vec<String>,
    /// Lets people anywhere join, through public Nostr relays and STUN servers. Those see network addresses and who
    /// meets whom, but nothing of the board
    #[arg(long)]
    pub online: bool,
    /// Prints `code: CODE`, with which people can `draw` or `watch` for ten minutes
    #[arg(long, value_name = "RIGHT", value_parser = permission)]
    pub code: Option<Permission>,
    /// Broadcasts the board to an audience, through its first signaling server, which has to be a host with --feeds
    #[arg(long)]
    pub broadcast: bool,
    /// A Nostr relay for --online and the Share dialog, in place of the public ones: wss://host; can be repeated
    #[arg(long, value_name = "URL", value_parser = relay_url)]
    pub nostr_relay: Vec<String>,
    /// The whiteboard's web page, to which links should lead: https://host/path
    #[arg(long, value_name = "URL", value_parser = page_url)]
    pub page: Option<String>,
    /// Tries a link for up to 20 seconds, prints a report without the link's key, and exits with 1 if nobody was
    /// reached
    #[arg(long, value_name = "LINK", conflicts_with = "invitation")]
    pub check_connection: Option<String>,
    /// Connects only through the relay of a signaling server
    #[arg(long)]
    pub no_webrtc: bool,
    /// A STUN or TURN server besides those that the signaling server names: stun:host:port or turn:host:port; can be
    /// repeated
    #[arg(long, value_name = "URL")]
    pub ice_server: Vec<String>,
    /// The user name for the turn: server
    #[arg(long, value_name = "NAME", requires = "ice_credential")]
    pub ice_username: Option<String>,
    /// The password for the turn: server
    #[arg(long, value_name = "PASSWORD", requires = "ice_username")]
    pub ice_credential: Option<String>,
    /// Connects only through a relay, so that other people don't learn this machine's address
    #[arg(long)]
    pub relay_only: bool,
    /// Continues the board in --data as a new board in DIR, with a new link and without the other people; the old board
    /// stays as it is
    #[arg(long, value_name = "DIR")]
    pub continue_as_new: Option<PathBuf>,
    /// Takes part without a window, until SIGINT or SIGTERM
    #[arg(long)]
    pub headless: bool,
    /// Prints the status as one JSON object per line on standard output whenever it changes
    #[arg(long)]
    pub status_json: bool,
    /// Draws the strokes of a JSON file: [{"color":"#rrggbb","width":2,"points":[[x,y],…]},…]. A stroke may also have
    /// "pressures":[…], a pen pressure from 0 to 1 for each point
    #[arg(long, value_name = "FILE")]
    pub draw: Option<PathBuf>,
    /// Adds a drawing to the board: an Excalidraw file, an Obsidian note, a PNG or SVG image with a drawing inside, or the
    /// pages of a PDF document. A library goes into the window's panel of shapes
    #[arg(long, value_name = "FILE")]
    pub open: Option<PathBuf>,
    /// Adds only these pages of a PDF document, such as 1-3,7. The others never leave this machine
    #[arg(long, value_name = "LIST", requires = "open")]
    pub pages: Option<String>,
    /// Adds pictures of the PDF pages that have comments, so that those stay on this machine
    #[arg(long, requires = "open")]
    pub page_pictures: bool,

    /// Saves the board, then exits. The ending decides on the format: .excalidraw, .png, .svg or .pdf. With --open,
    /// --paste or --draw, but without --data or a link, it saves only those files, and touches no board
    #[arg(long, value_name = "FILE", value_parser = export, conflicts_with = "screenshot")]
    pub export: Option<(PathBuf, Format)>,
    /// Exports only the frame with this name, and what is inside it
    #[arg(long, value_name = "NAME", requires = "export")]
    pub frame: Option<String>,
    /// Exports a PDF document whose pages are pictures, without text or links
    #[arg(long, requires = "export")]
    pub flatten: bool,

    /// Exports an image without a background
    #[arg(long, requires = "export")]
    pub transparent: bool,
    /// Exports an image in the colours of the dark theme
    #[arg(long, requires = "export")]
    pub dark: bool,
    /// The exported image's pixels for each of the board's, from 0.1 to 8; by default 2 for PNG and otherwise 1
    #[arg(long, value_name = "FACTOR", requires = "export", value_parser = scale)]
    pub scale: Option<f32>,
    /// Puts the editable drawing into a PNG or SVG image. That also has what is covered or cropped
    #[arg(long, requires = "export", overrides_with = "without_drawing")]
    pub with_drawing: bool,
    /// Leaves the editable drawing out, which is the default
    #[arg(long, requires = "export", overrides_with = "with_drawing")]
    pub without_drawing: bool,
    /// Adds a PNG, JPEG, WebP, GIF or SVG picture to the board; can be repeated
    #[arg(long, value_name = "FILE")]
    pub paste: Vec<PathBuf>,
    /// Saves a picture of the window as PNG, then exits
    #[arg(long, value_name = "FILE", requires = "after", conflicts_with = "headless")]
    pub screenshot: Option<PathBuf>,
    /// Takes the picture this many seconds after the start
    #[arg(long, value_name = "SECONDS", requires = "screenshot", value_parser = seconds)]
    pub after: Option<Duration>,
    /// Shows only the board, at a fixed zoom, without panels and cursors
    #[arg(long, conflicts_with = "headless")]
    pub board_only: bool,
    /// Moves the view by itself, prints how long the frames took, and exits. For `benches/board`
    #[arg(long, hide = true, conflicts_with_all = ["headless", "screenshot"])]
    pub measure: bool,
    /// Goes through the pages of a document, prints the times and the memory, and exits
    #[arg(long, hide = true, requires = "open", conflicts_with_all = ["headless", "screenshot", "measure"])]
    pub measure_pages: bool,
    /// Prints where the controls are. For tests
    #[arg(long, hide = true, conflicts_with_all = ["headless", "board_only"])]
    pub controls: bool,
}

impl Arguments {
    /// Parses the command line of this process. `--help` and `--version` print their text and end the process.
    pub fn read() -> Result<Self, Failure> {
        let mut args = Self::try_parse().map_err(|error| match error.kind() {
            clap::error::ErrorKind::DisplayHelp | clap::error::ErrorKind::DisplayVersion => error.exit(),
            _ => usage(&error),
        })?;
        args.headless |= args.is_conversion();
        if args.flatten && !matches!(args.export, Some((_, Format::Pdf))) {
            return Err(Failure::Usage("--flatten needs a .pdf file".into()));
        }
        if matches!(args.export, Some((_, Format::Excalidraw))) && args.image_options() != ImageOptions::default() {
            return Err(Failure::Usage(
                "--transparent, --dark, --scale and --with-drawing need a .png, .svg or .pdf file".into(),
            ));
        }
        Ok(args)
    }

    /// Replaces a code with its link. The board's folder depends on that.
    pub fn redeem_code(mut self) -> Result<Self, LobbyError> {
        // A word without digits or capitals is more likely a mistake of another kind.
        let is_code = |text: &&str| {
            let has_shape = text.contains(|it: char| it.is_ascii_digit() || it.is_uppercase()) && !text.contains('.');
            text.parse::<Code>() != Err(LobbyError::NotACode) || (has_shape && !Code::is_link(text))
        };
        let Some(code) = self.invitation.as_deref().filter(is_code).map(str::parse::<Code>).transpose()? else {
            return Ok(self);
        };
        let online = if self.online && self.nostr_relay.is_empty() {
            Place::online()
        } else {
            Place::online_at(&self.nostr_relay)
        };
        let others = self.signal.iter().map(Place::server).chain((!self.relay_only).then(Place::here));
        self.invitation = Some(bevy::tasks::block_on(code.redeem(others.fold(online, Place::and)))?.to_string());
        Ok(self)
    }

    /// Returns whether files are only to be saved in another format, because no board is named.
    pub fn is_conversion(&self) -> bool {
        let has_input = self.open.is_some() || self.draw.is_some() || !self.paste.is_empty();
        let names_board = self.data.is_some() || self.invitation.is_some() || self.continue_as_new.is_some();
        self.export.is_some() && has_input && !names_board
    }

    /// Returns whether a script waits for the program, so that nobody would read a dialog.
    pub fn is_for_script(&self) -> bool {
        self.board_only || self.screenshot.is_some() || self.export.is_some()
    }

    pub fn image_options(&self) -> ImageOptions {
        let is_transparent = self.transparent.then_some(true);
        ImageOptions {
            includes_drawing: self.with_drawing,
            is_transparent,
            is_dark: self.dark,
            is_flat: self.flatten,
            scale: self.scale,
        }
    }

    /// Returns how to share the board. A link that came from a page goes on leading there.
    pub fn sharing(&self) -> Sharing {
        let linked = self.invitation.as_deref().and_then(|link| {
            let (page, invitation) = (link.split_once('#')?.0, link.parse::<Invitation>().ok()?);
            (is_page(page) && invitation.link_at(page) != invitation.to_string()).then(|| page.to_owned())
        });
        Sharing { page: self.page.clone().or(linked), nostr_relays: self.nostr_relay.clone() }
    }
}

/// Returns the first paragraph of clap's message; the usage below it takes several lines.
fn usage(error: &clap::Error) -> Failure {
    let text = error.to_string();
    let message = text.split("\n\n").next().unwrap_or_default();
    Failure::Usage(message.trim_start_matches("error: ").split_whitespace().collect::<Vec<_>>().join(" "))
}

fn permission(text: &str) -> Result<Permission, &'static str> {
    match text {
        "draw" => Ok(Permission::Editor),
        "watch" => Ok(Permission::Viewer),
        _ => Err("write draw or watch"),
    }
}

fn websocket_url(text: &str) -> Result<String, &'static str> {
    let host = text.strip_prefix("ws://").or_else(|| text.strip_prefix("wss://"));
    match host {
        Some(host) if !host.is_empty() && !host.starts_with('/') => Ok(text.trim_end_matches('/').into()),
        _ => Err("the address of a signaling server starts with ws:// or wss://, followed by a host"),
    }
}

fn relay_url(text: &str) -> Result<String, &'static str> {
    websocket_url(text).map_err(|_| "the address of a Nostr relay starts with ws:// or wss://, followed by a host")
}

fn page_url(text: &str) -> Result<String, &'static str> {
    is_page(text)
        .then(|| text.to_owned())
        .ok_or("the address of a page starts with http:// or https://, and has no spaces")
}

fn is_page(text: &str) -> bool {
    (text.starts_with("http://") || text.starts_with("https://")) && text.bytes().all(|byte| byte.is_ascii_graphic())
}

fn export(path: &str) -> Result<(PathBuf, Format), &'static str> {
    let path = PathBuf::from(path);
    let format = path.extension().and_then(|ending| Format::of_ending(ending.to_str()?));
    Ok((path, format.ok_or("its ending must be .excalidraw, .png, .svg or .pdf")?))
}

fn scale(text: &str) -> Result<f32, &'static str> {
    text.parse().ok().filter(|scale| (0.1..=8.0).contains(scale)).ok_or("it must be a number from 0.1 to 8")
}

fn seconds(text: &str) -> Result<Duration, String> {
    let seconds: f64 = text.parse().map_err(|_| "this is not a number of seconds".to_owned())?;
    Duration::try_from_secs_f64(seconds).map_err(|error| error.to_string())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn parse(line: &str) -> Result<Arguments, Failure> {
        Arguments::try_parse_from(std::iter::once("whiteboard").chain(line.split_whitespace()))
            .map_err(|error| usage(&error))
    }

    fn error_message(line: &str) -> String {
        let text = parse(line).unwrap_err().to_string();
        assert!(!text.contains('\n'), "{text}");
        text
    }

    #[test]
    fn all_arguments_are_optional() {
        assert_eq!(parse("").unwrap().invitation, None);
    }

    #[test]
    fn all_options_are_parsed() {
        let args = parse(
            "http://10.0.0.1:7/#x --name Ada --data d --signal wss://s.example/ --status-json --draw f.json \
             --paste p.png --continue-as-new n --screenshot p.png --after 1.5 --board-only",
        )
        .unwrap();
        assert_eq!(args.invitation.as_deref(), Some("http://10.0.0.1:7/#x"));
        assert_eq!(args.name.as_deref(), Some("Ada"));
        assert_eq!(args.signal, ["wss://s.example"]);
        assert_eq!(args.paste, [PathBuf::from("p.png")]);
        assert_eq!(args.continue_as_new, Some("n".into()));
        assert_eq!(args.after, Some(Duration::from_millis(1500)));
        assert!(args.status_json && args.board_only && !args.headless);
        let args = parse("--headless --listen 0.0.0.0:3536").unwrap();
        assert_eq!(args.listen, Some(SocketAddr::from(([0, 0, 0, 0], 3536))));
        let args = parse("--signal ws://a --listen 0.0.0.0:1 --signal ws://b").unwrap();
        assert_eq!((args.signal.len(), args.listen.is_some()), (2, true));
    }

    #[test]
    fn errors_name_the_wrong_argument_in_one_line() {
        assert!(error_message("--color red").contains("'--color'"));
        assert!(error_message("--listen here").contains("'here'"));
        assert!(error_message("--signal http://s.example").contains("ws://"));
        assert!(error_message("--after soon --screenshot p.png").contains("'soon'"));
        assert!(error_message("--after -1 --screenshot p.png").contains("'-1'"));
        assert!(error_message("--after=-1 --screenshot p.png").contains("'-1'"));
    }

    #[test]
    fn the_ending_decides_on_the_format_of_an_export() {
        assert_eq!(parse("--export a.SVG").unwrap().export, Some(("a.SVG".into(), Format::Svg)));
        assert!(error_message("--export board.gif").contains(".excalidraw"));
    }

    #[test]
    fn contradicting_options_are_an_error() {
        assert!(error_message("--headless --screenshot p.png --after 1").contains("cannot be used with"));
        assert!(error_message("--screenshot p.png").contains("--after"));
    }
}
