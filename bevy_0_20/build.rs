//! Tells the shared sources that they are built for Bevy 0.20.

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-check-cfg=cfg(bevy_0_20, with_internals)");
    println!("cargo::rustc-cfg=bevy_0_20");
}
