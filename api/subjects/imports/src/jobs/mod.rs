//! Work of the leader: the imports that have not ended.

pub mod worker;
