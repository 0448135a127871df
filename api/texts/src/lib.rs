//! The built-in texts. Only `agora-api` and tests depend on this crate.

/// Gives them to `agora-language`. Further calls have no effect.
pub fn install() -> &'static std::sync::Arc<agora_language::Languages> {
    agora_language::set_built_in(include!(concat!(env!("OUT_DIR"), "/folders.rs")));
    agora_language::Languages::built_in()
}
