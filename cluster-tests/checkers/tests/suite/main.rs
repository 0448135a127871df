//! The checkers accept correct histories and report wrong ones.

mod apart;
mod busy;
mod generator;
mod ids_only;
mod known_bad;
mod majority_continues;
mod perfect;
mod rejected;
