//! The unit tests of the scope's model. They set a panic hook, so they have a process of their own.

#[allow(dead_code, unused_imports)]
mod model;
