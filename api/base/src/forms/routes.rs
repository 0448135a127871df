//! The endpoints that create and change a document by its form.

use agora_domain::{
    Command,
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest},
    id::PrefixedId,
};
use http::Method;

use super::{Form, NewBody, PatchBody, RuleWrite};
use crate::{
    documents::{created, json_text, shown},
    endpoint::{Call, Endpoint, SentBody},
    request::headers::Expected,
};

/// `POST …`: creates a rule.
pub fn create<T: DocumentBody>(form: &'static Form<T>, path: &'static str, operation: &'static str) -> Endpoint {
    create_by(form, path, operation, |_, content| {
        DocumentRequest::of_kind(T::KIND.number, None, DocumentOperation::Create(content)).into()
    })
}

/// `POST …`: creates a rule with a command of its own, which receives the content as JSON.
pub fn create_by<T: DocumentBody>(
    form: &'static Form<T>,
    path: &'static str,
    operation: &'static str,
    command: fn(&Call, String) -> Command,
) -> Endpoint {
    Endpoint::write(Method::POST, path, operation, move |call: Call, sent: SentBody<NewBody<T>>| async move {
        let write = RuleWrite::new(&call, &sent).await?;
        let written = write.submit(&call, |write| Ok(command(&call, json_text(&write.content(form)?)))).await?;
        created::<T>(&written, path)
    })
}

/// `PATCH …/{…_id}`: changes some fields, and checks the rule that results.
pub fn patch<T: DocumentBody>(form: &'static Form<T>, path: &'static str, operation: &'static str) -> Endpoint {
    let handler = move |call: Call, id: DocumentId<T>, expected: Expected, sent: SentBody<PatchBody<T>>| async move {
        let write = RuleWrite::changing(&call, id.uid(), expected, &sent).await?;
        shown::<T, 200>(&write.submit(&call, |write| write.patch(form).map(Command::Document)).await?)
    };
    Endpoint::write(Method::PATCH, path, operation, handler)
}
