//! The keys of rows that have the hash of an e-mail address, a telephone number, a name or a network.
//! An encrypted node encrypts these hashes too.

use agora_actors::list_prefix;
use agora_api_base::kinds::{CartReminder, Enquiry, RestockRequest};
use agora_domain::{
    Kind, Uid,
    aftersales::OrderRevocation,
    buyers::{Customer, PastOrder, PastOrderList, Subscriber},
    document::{DocumentBody, ListKey},
    people::{Staff, StaffIdentity},
    reviews::Review,
};
use agora_storage::{HashPlace, Keyspace};

const ID_BYTES: usize = size_of::<Uid>();

fn ids_of(kind: Kind) -> HashPlace {
    HashPlace { keyspace: Keyspace::Entity, prefix: vec![kind as u8], hash_bytes: ID_BYTES }
}

fn values_of<B: DocumentBody>(ListKey { list, .. }: ListKey) -> HashPlace {
    HashPlace { keyspace: Keyspace::Index, prefix: list_prefix(B::KIND.number, list), hash_bytes: ID_BYTES }
}

/// A change of this list makes every encrypted node rewrite its files.
pub fn guessable_hashes() -> Vec<HashPlace> {
    vec![
        ids_of(Kind::Claim),
        ids_of(Kind::Quota),
        values_of::<CartReminder>(CartReminder::to_address("")),
        values_of::<Customer>(Customer::tagged_like("")),
        values_of::<Customer>(Customer::disabled_like("")),
        values_of::<Enquiry>(Enquiry::of_mailbox("")),
        values_of::<RestockRequest>(RestockRequest::of_mailbox(Uid(0))),
        values_of::<Review>(Review::of_mailbox("")),
        values_of::<OrderRevocation>(OrderRevocation::of_mailbox("")),
        values_of::<Staff>(StaffIdentity { issuer: String::new(), subject: String::new() }.list_key()),
        values_of::<Subscriber>(Subscriber::with_email("")),
        HashPlace { hash_bytes: PastOrderList::HASH_BYTES, ..values_of::<PastOrder>(PastOrderList::TERMS) },
    ]
}
