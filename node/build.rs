//! Tells the program whether it is optimised, which the compiler's own settings do not show.

fn main() {
    println!("cargo::rustc-env=AGORA_OPT_LEVEL={}", std::env::var("OPT_LEVEL").unwrap_or_default());
    println!("cargo::rerun-if-changed=build.rs");
}
