//! Rooms that are saved at their host, so that their links work while nobody is there.

mod visits;

mod bad_days;
mod costs;
mod failures;
mod merging;
mod opening;
mod restores;
mod rights;
mod seasons;
mod sizes;
mod watching;
