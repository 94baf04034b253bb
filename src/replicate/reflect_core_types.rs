//! Reflects the core's types. This is done here because the core doesn't depend on Bevy.

use crate::raft::{Blocked, LogIndex, LogTime, NodeId, Permission, Role, Serial, Standing, Term, Trouble};
use bevy_reflect::{ReflectDeserialize, ReflectSerialize};
use bevy_reflect_derive::impl_reflect_opaque;

impl_reflect_opaque!((in bevy_quorum::raft) NodeId(Clone, Debug, PartialEq, Hash, Serialize, Deserialize));
impl_reflect_opaque!((in bevy_quorum::raft) Term(Clone, Debug, PartialEq, Hash));
impl_reflect_opaque!((in bevy_quorum::raft) LogIndex(Clone, Debug, PartialEq, Hash));
impl_reflect_opaque!((in bevy_quorum::raft) LogTime(Clone, Debug, PartialEq, Hash, Serialize, Deserialize));
impl_reflect_opaque!((in bevy_quorum::raft) Serial(Clone, Debug, PartialEq, Hash));
impl_reflect_opaque!((in bevy_quorum::raft) Permission(Clone, Debug, PartialEq, Hash));
impl_reflect_opaque!((in bevy_quorum::raft) Role(Clone, Debug, PartialEq, Hash));
impl_reflect_opaque!((in bevy_quorum::raft) Standing(Clone, Debug, PartialEq, Hash));
impl_reflect_opaque!((in bevy_quorum::raft) Trouble(Clone, Debug, PartialEq, Hash));
impl_reflect_opaque!((in bevy_quorum::raft) Blocked(Clone, Debug, PartialEq, Hash));
