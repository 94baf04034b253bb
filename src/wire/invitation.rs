//! Invitations: links that let people join a room.
//!
//! A link looks like `http://HOST:PORT/#q6.BASE64URL`. The invitation is in its fragment, which browsers never send to
//! a server. The encoded bytes are a checksum and the canonical encoding of the invitation's fields.
//!
//! An invitation contains two secrets. Peers meet with the first, which never changes, so that a member who was away
//! finds the room again. They prove with the second that they were invited. The room gets a new one whenever somebody
//! who knows it may no longer use it.

use super::{ClusterId, InvitationError, Secret, decode_canonical, encode, signaling_address};
use crate::raft::{InvitationKeys, Permission};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use ed25519_dalek::SigningKey;
use serde::{Deserialize, Serialize};
use std::{fmt, str::FromStr};

/// The maximum length of text that is parsed as an invitation, in bytes.
pub const INVITATION_CHARS_MAX: usize = 4 * 1024;
/// The maximum size of an invitation's binary form, in bytes.
pub const INVITATION_BYTES_MAX: usize = 1_200;

/// The version of the format of links. People keep links, so every later build has to read this one.
pub(crate) const LINK_VERSION: u16 = 6;
/// The character before the version in a link's fragment.
const MARK: char = 'q';
/// Begins a link that has no page to lead to.
const NO_PAGE: &str = "quorum:";
const CHECKSUM_BYTES: usize = 4;

// Each purpose has its own context, so that one key reveals nothing about another.
const CHECKSUM_CONTEXT: &str = "bevy_quorum 2026-11 invitation checksum";
const VIEWING_CONTEXT: &str = "bevy_quorum 2026-11 viewing secret";
const ROOM_NAME_CONTEXT: &str = "bevy_quorum 2026-11 room name at a rendezvous";
const SIGNAL_CONTEXT: &str = "bevy_quorum 2026-11 seal of signals";
const VIEWING_KEY_CONTEXT: &str = "bevy_quorum 2026-12 key of invitations for viewing";
const EDITING_KEY_CONTEXT: &str = "bevy_quorum 2026-12 key of invitations for editing";

/// What a player needs to join a room: the room's secret, and the servers at which its players find each other.
///
/// [`Room::invitation`](crate::replicate::Room::invitation) returns a room's invitation. It displays as a link that you
/// can send to people, who pass the link to [`Room::join`](crate::replicate::Room::join). Anybody who has the link can
/// join.
///
/// ```
/// use bevy_quorum::{raft::Permission, wire::Invitation};
///
/// let invitation = Invitation::new(["ws://192.168.1.2:3536"], Permission::Editor)?;
/// let link = invitation.to_string();
/// assert!(link.starts_with("http://192.168.1.2:3536/#q6."));
/// assert_eq!(link.parse(), Ok(invitation));
/// # Ok::<(), bevy_quorum::wire::InvitationError>(())
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "Fields", into = "Fields")]
pub struct Invitation {
    /// The id of the room.
    pub cluster: ClusterId,
    /// The secret with which the room's peers find each other and encrypt their signals.
    #[doc(hidden)]
    pub meeting: Secret,
    /// The secret that proves this invitation.
    #[doc(hidden)]
    pub secret: Secret,
    /// The generation of the invitation's secret. The room gets a new secret, with a higher number, when a member is
    /// removed or may no longer edit.
    pub epoch: u32,
    permission: Permission,
    /// The public key of invitations for editing. Only an invitation for viewing contains it, so that viewers can check
    /// who may edit.
    editors: Option<[u8; 32]>,
    rendezvous: Vec<String>,
}

impl Invitation {
    /// Creates the invitation to a new room, whose players find each other at the signaling servers in `rendezvous`.
    /// Pass one to four `ws://` or `wss://` addresses.
    ///
    /// A game rarely needs this, because opening a room creates its invitation.
    ///
    /// # Errors
    /// Returns an error if an address is invalid, if there are none or too many, or if `permission` is
    /// [`Owner`](Permission::Owner), which an invitation can't grant.
    pub fn new(
        rendezvous: impl IntoIterator<Item = impl Into<String>>,
        permission: Permission,
    ) -> Result<Self, InvitationError> {
        let (cluster, meeting, secret) = (ClusterId::random(), Secret::random(), Secret::random());
        let rendezvous = rendezvous.into_iter().map(Into::into).collect();
        let fields =
            Fields { cluster, meeting, secret, epoch: 0, permission: Permission::Editor, editors: None, rendezvous };
        Self::try_from(fields)?.with_permission(permission)
    }

    /// Creates an invitation to the same room with a new secret. Returns `None` if this invitation is for viewing.
    #[doc(hidden)]
    #[must_use]
    pub fn renewed(&self, epoch: u32) -> Option<Self> {
        self.permission.may_edit().then(|| Self { secret: Secret::random(), epoch, ..self.clone() })
    }

    /// Takes over the secret of a newer invitation to the same room, or of one that permits more. Keeps the signaling
    /// servers. Returns `None` if the other invitation is neither, or belongs to another room.
    pub(crate) fn succeeded_by(&self, other: &Self) -> Option<Self> {
        let is_better = (other.epoch, other.permission) > (self.epoch, self.permission);
        let rendezvous = self.rendezvous.clone();
        (is_better && other.cluster == self.cluster).then(|| Self { rendezvous, ..other.clone() })
    }

    /// Returns the permission that the invitation grants.
    pub fn permission(&self) -> Permission {
        self.permission
    }

    /// Returns the addresses at which the room's players find each other. The list is never empty. It contains both
    /// signaling servers and Nostr relays, and the addresses of Nostr relays have a suffix that marks them.
    pub fn rendezvous(&self) -> &[String] {
        &self.rendezvous
    }

    /// Replaces all addresses at which the room's players find each other.
    ///
    /// # Errors
    /// Returns the same errors as [`new`](Self::new).
    pub fn with_rendezvous(
        self,
        rendezvous: impl IntoIterator<Item = impl Into<String>>,
    ) -> Result<Self, InvitationError> {
        let rendezvous = rendezvous.into_iter().map(Into::into).collect();
        Fields { rendezvous, ..self.into() }.try_into()
    }

    /// Creates an invitation to the same room that grants `permission`.
    ///
    /// An invitation for viewing contains only a key derived from the secret, so it can't be turned into one for
    /// editing.
    ///
    /// ```
    /// # use bevy_quorum::{raft::Permission, wire::{Invitation, InvitationError}};
    /// let editors = Invitation::new(["wss://signal.example"], Permission::Editor)?;
    /// let viewers = editors.clone().with_permission(Permission::Viewer)?;
    /// assert_eq!(viewers.room_name(), editors.room_name());
    /// assert_eq!(viewers.with_permission(Permission::Editor), Err(InvitationError::OnlyViewing));
    /// # Ok::<(), InvitationError>(())
    /// ```
    ///
    /// # Errors
    /// Returns an error if `permission` is more than this invitation grants, or [`Owner`](Permission::Owner).
    pub fn with_permission(self, permission: Permission) -> Result<Self, InvitationError> {
        match (self.permission, permission) {
            (_, Permission::Owner) => Err(InvitationError::OwnerByLink),
            (Permission::Viewer, Permission::Editor) => Err(InvitationError::OnlyViewing),
            (Permission::Viewer, Permission::Viewer) => Ok(self),
            (_, Permission::Viewer) => {
                let editors = Some(self.keys().editor);
                Ok(Self { secret: self.viewing_secret(), editors, permission, ..self })
            }
            (_, Permission::Editor) => Ok(Self { permission, ..self }),
        }
    }

    /// Returns the name under which a signaling server knows the room: 64 hexadecimal digits. The name reveals nothing
    /// else about the room.
    #[must_use]
    pub fn room_name(&self) -> String {
        blake3::Hash::from_bytes(self.meeting.derive(ROOM_NAME_CONTEXT, &self.cluster.0)).to_hex().to_string()
    }

    /// Returns the key that encrypts signals between peers that want to connect.
    #[doc(hidden)]
    #[must_use]
    pub fn signal_key(&self) -> Secret {
        Secret::from_bytes(self.meeting.derive(SIGNAL_CONTEXT, &self.cluster.0))
    }

    /// Returns the key that signs the proof of this invitation. Editors know the key for viewing too, but viewers
    /// don't know the one for editing.
    #[doc(hidden)]
    #[must_use]
    pub fn signing_key(&self) -> SigningKey {
        let context = if self.permission.may_edit() { EDITING_KEY_CONTEXT } else { VIEWING_KEY_CONTEXT };
        SigningKey::from_bytes(&self.secret.derive(context, &self.cluster.0))
    }

    /// Returns the public keys with which everybody checks invitations of this epoch.
    #[doc(hidden)]
    #[must_use]
    pub fn keys(&self) -> InvitationKeys {
        let viewing = SigningKey::from_bytes(&self.viewing_secret().derive(VIEWING_KEY_CONTEXT, &self.cluster.0));
        let editor = self.editors.unwrap_or_else(|| self.signing_key().verifying_key().to_bytes());
        InvitationKeys { epoch: self.epoch, editor, viewer: viewing.verifying_key().to_bytes() }
    }

    /// Returns this invitation as a link that opens the web page `page`, such as your game's web build.
    ///
    /// ```
    /// # use bevy_quorum::{raft::Permission, wire::Invitation};
    /// let invitation = Invitation::new(["wss://signal.example"], Permission::Editor)?;
    /// let link = invitation.link_at("https://ada.example/game/");
    /// assert!(link.starts_with("https://ada.example/game/#q6."));
    /// assert_eq!(link.parse(), Ok(invitation));
    /// # Ok::<(), bevy_quorum::wire::InvitationError>(())
    /// ```
    #[must_use]
    pub fn link_at(&self, page: &str) -> String {
        write_link(page, (MARK, LINK_VERSION), &self.to_bytes())
    }

    /// Returns the canonical binary form.
    pub(crate) fn to_bytes(&self) -> Vec<u8> {
        encode(self).expect("numbers, byte arrays and strings always have an encoding")
    }

    /// Returns the viewers' secret. The editors' secret can't be derived from it.
    pub(crate) fn viewing_secret(&self) -> Secret {
        match self.permission {
            Permission::Viewer => self.secret.clone(),
            Permission::Editor | Permission::Owner => {
                Secret::from_bytes(self.secret.derive(VIEWING_CONTEXT, &self.cluster.0))
            }
        }
    }
}

impl fmt::Display for Invitation {
    /// Writes a link. It leads to the page that this runs in, or else to the first signaling server.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The page at a relay's address, or at one in the guest's own network, could read the secret.
        let server = self.signaling_servers().find(|it| !(self.is_online() && signaling_address::is_local_address(it)));
        let server = || server.map_or(NO_PAGE.to_owned(), |server| signaling_address::origin(server) + "/");
        f.write_str(&self.link_at(&this_page().unwrap_or_else(server)))
    }
}

/// Returns the address of the page that this runs in, without its query.
#[cfg(target_arch = "wasm32")]
pub(crate) fn this_page() -> Option<String> {
    let address = web_sys::window()?.location().href().ok().filter(|address| address.starts_with("http"))?;
    address.split(['?', '#']).next().map(ToOwned::to_owned)
}

#[cfg(not(target_arch = "wasm32"))]
pub(crate) fn this_page() -> Option<String> {
    None
}

impl FromStr for Invitation {
    type Err = InvitationError;

    /// Parses a whole link or only its fragment. Ignores whitespace, quotes and brackets around it.
    fn from_str(text: &str) -> Result<Self, InvitationError> {
        let bytes = link_bytes(text, LINK_VERSION)?;
        decode_canonical(&bytes, INVITATION_BYTES_MAX).map_err(|_| InvitationError::NotAnInvitation)
    }
}

/// Returns the encoded fields of a link that has this version and is intact.
pub(crate) fn link_bytes(text: &str, version: u16) -> Result<Vec<u8>, InvitationError> {
    read_link(text, (MARK, version))
}

/// Returns a link to a page. Its fragment is a letter, a version, and these bytes with a checksum.
pub(crate) fn write_link(page: &str, (letter, version): (char, u16), bytes: &[u8]) -> String {
    let checked = [&checksum(bytes)[..], bytes].concat();
    let page = page.split('#').next().unwrap_or_default();
    format!("{page}#{letter}{version}.{}", URL_SAFE_NO_PAD.encode(checked))
}

/// Returns the bytes of such a link.
pub(crate) fn read_link(text: &str, mark: (char, u16)) -> Result<Vec<u8>, InvitationError> {
    if text.len() > INVITATION_CHARS_MAX {
        return Err(InvitationError::NotAnInvitation);
    }
    // Email programs break long links across several lines. A valid link contains no whitespace.
    let text: String = text.chars().filter(|char| !char.is_whitespace()).collect();
    let text = text.trim_matches(is_wrapping);
    let fragment = text.rsplit_once('#').map_or(text, |(_, fragment)| fragment);
    decode_body(split_version(text, fragment, mark)?)
}

/// Returns whether this is punctuation that surrounds links in messages and shells.
fn is_wrapping(char: char) -> bool {
    matches!(char, '"' | '\'' | '`' | '<' | '>' | '(' | ')' | '[' | ']' | ',' | ';' | '.' | '“' | '”' | '„' | '«' | '»')
}

/// Checks a fragment's version and returns the part after it.
fn split_version<'a>(
    text: &str,
    fragment: &'a str,
    (letter, expected): (char, u16),
) -> Result<&'a str, InvitationError> {
    let Some((mark, body)) = fragment.split_once('.') else {
        return Err(missing_version(text, fragment));
    };
    let digits = mark.strip_prefix(letter).ok_or(InvitationError::NotAnInvitation)?;
    let found = digits.parse().map_err(|_| InvitationError::NotAnInvitation)?;
    if found == expected { Ok(body) } else { Err(InvitationError::OtherVersion { found, expected }) }
}

/// Returns the error for text without a version. A link that ends before or within its version was cut off; any other
/// text isn't an invitation.
fn missing_version(text: &str, fragment: &str) -> InvitationError {
    let version = fragment.strip_prefix(MARK).unwrap_or(fragment);
    if text.contains("/#") && version.chars().all(|char| char.is_ascii_digit()) {
        InvitationError::CutOff
    } else {
        InvitationError::NotAnInvitation
    }
}

fn decode_body(body: &str) -> Result<Vec<u8>, InvitationError> {
    let checked = URL_SAFE_NO_PAD.decode(body).map_err(|_| InvitationError::CutOff)?;
    let (sum, bytes) = checked.split_at_checked(CHECKSUM_BYTES).ok_or(InvitationError::CutOff)?;
    if sum != checksum(bytes) {
        return Err(InvitationError::CutOff);
    }
    Ok(bytes.to_vec())
}

fn checksum(bytes: &[u8]) -> [u8; CHECKSUM_BYTES] {
    let [a, b, c, d, ..] = blake3::derive_key(CHECKSUM_CONTEXT, bytes);
    [a, b, c, d]
}

/// An invitation whose permission and addresses haven't been checked yet.
#[derive(Serialize, Deserialize)]
struct Fields {
    cluster: ClusterId,
    meeting: Secret,
    secret: Secret,
    epoch: u32,
    permission: Permission,
    editors: Option<[u8; 32]>,
    rendezvous: Vec<String>,
}

impl From<Invitation> for Fields {
    fn from(invitation: Invitation) -> Self {
        let Invitation { cluster, meeting, secret, epoch, permission, editors, rendezvous } = invitation;
        Self { cluster, meeting, secret, epoch, permission, editors, rendezvous }
    }
}

impl TryFrom<Fields> for Invitation {
    type Error = InvitationError;

    fn try_from(fields: Fields) -> Result<Self, InvitationError> {
        let Fields { cluster, meeting, secret, epoch, permission, editors, rendezvous } = fields;
        if permission == Permission::Owner {
            return Err(InvitationError::OwnerByLink);
        }
        if editors.is_some() == permission.may_edit() {
            return Err(InvitationError::NotAnInvitation);
        }
        signaling_address::check_all(&rendezvous)?;
        Ok(Self { cluster, meeting, secret, epoch, permission, editors, rendezvous })
    }
}
