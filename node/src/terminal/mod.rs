//! Standard output, standard error, signals, and the help files for shells.

pub mod help_files;
pub mod output;
pub mod runtime;
pub mod signals;
pub mod stderr;
