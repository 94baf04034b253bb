//! Rooms that are saved at their host, so that their links work while nobody is there.

mod visits;

mod costs;
mod failures;
mod merging;
mod opening;
mod rights;
mod seasons;
mod sizes;
