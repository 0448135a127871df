//! The endpoints that create and change a document by its form.

use agora_domain::{
    Command,
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest},
    id::PrefixedId,
};
use http::Method;

use super::{Form, NewBody, PatchBody, RuleWrite};
use crate::{
    documents::{DocumentView, json_text, path_id, show_written},
    endpoint::{Call, Endpoint, written_document},
    response::problem::Success,
};

/// `POST …`: creates a rule.
pub fn create<T: DocumentBody>(form: &'static Form<T>, path: &'static str, operation: &'static str) -> Endpoint {
    create_by(form, path, operation, |_, content| {
        let operation = DocumentOperation::Create(content);
        Command::Document(DocumentRequest { kind: T::KIND.number, id: None, if_version: None, operation })
    })
}

/// `POST …`: creates a rule with a command of its own, which receives the content as JSON.
pub fn create_by<T: DocumentBody>(
    form: &'static Form<T>,
    path: &'static str,
    operation: &'static str,
    command: fn(&Call, String) -> Command,
) -> Endpoint {
    Endpoint::write(Method::POST, path, operation, move |mut call: Call| async move {
        let write = RuleWrite::receive(&mut call, None).await?;
        let written = write.submit(&call, |write| Ok(command(&call, json_text(&write.content(form)?)))).await?;
        let document = written_document(&written)?;
        let location = format!("{path}/{}", DocumentId::<T>::from(document.id));
        Ok(show_written::<T>(&written, document, Success::Created)?.at(location))
    })
    .body::<NewBody<T>>()
    .creates::<DocumentView<T>>()
}

/// `PATCH …/{…_id}`: changes some fields, and checks the rule that results.
pub fn patch<T: DocumentBody>(form: &'static Form<T>, path: &'static str, operation: &'static str) -> Endpoint {
    Endpoint::write(Method::PATCH, path, operation, move |mut call: Call| async move {
        let id = path_id::<T>(&call)?.uid();
        let write = RuleWrite::receive(&mut call, Some(id)).await?;
        let written = write.submit(&call, |write| write.patch(form).map(Command::Document)).await?;
        show_written::<T>(&written, written_document(&written)?, Success::Ok)
    })
    .versioned()
    .body::<PatchBody<T>>()
    .returns::<DocumentView<T>>()
}
