//! The steps of every request that writes a rule.
//!
//! The content of a rule depends on more than the request: on the shop's currency and time zone, on
//! what exists, and for a patch on the stored rule. So a retry is recognised [`crate::request::as_sent`].

use agora_actors::{Consistency, ReadView, WriteError, Written};
use agora_domain::{
    Command, Document, Uid,
    document::{DocumentBody, DocumentOperation, DocumentRequest, state::version_before},
    shop::{GeneralSettings, ShopLanguage},
};
use serde_json::{Map, Value, json};

use super::{Form, RuleReader};
use crate::{
    documents::json_text,
    endpoint::{Call, SentBody},
    request::{as_sent::SentRequest, body::parse, check::Check, headers::Expected},
    response::problem::{ApiResult, Problem},
    shared::settings::settings_in,
};

/// A request with the latest rows, which contain everything that its client can know.
pub struct RuleWrite {
    pub given: Value,
    rows: ReadView,
    settings: GeneralSettings,
    languages: Vec<ShopLanguage>,
    /// The rule and `If-Match`; `None` for a new rule.
    target: Option<(Uid, Expected)>,
}

impl RuleWrite {
    /// Begins to create a document, or to evaluate a body without a write.
    pub async fn new<B>(call: &Call, sent: &SentBody<B>) -> ApiResult<Self> {
        Self::of_bytes(call, sent.bytes(), None).await
    }

    /// Begins to change the document `id`.
    pub async fn changing<B>(call: &Call, id: Uid, expected: Expected, sent: &SentBody<B>) -> ApiResult<Self> {
        Self::of_bytes(call, sent.bytes(), Some((id, expected))).await
    }

    async fn of_bytes(call: &Call, sent: &[u8], target: Option<(Uid, Expected)>) -> ApiResult<Self> {
        let mut given = Value::Object(parse::<Map<String, Value>>(sent)?);
        given.sort_all_objects();
        let rows = call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?;
        let settings = settings_in(&rows, &call.api.shop)?;
        Ok(Self { given, rows, settings, languages: call.api.storable_languages(), target })
    }

    /// Runs `read` with a reader of the body.
    ///
    /// # Errors
    /// 400 with all errors of the body.
    pub fn read<T>(&self, read: impl FnOnce(&mut RuleReader<'_>) -> ApiResult<Option<T>>) -> ApiResult<T> {
        let mut check = Check::default();
        let Self { rows, settings, languages, .. } = self;
        let value = read(&mut RuleReader { check: &mut check, root: "", rows, settings, languages })?;
        Ok(check.done(value)?)
    }

    /// Returns the body as the complete content of a rule.
    ///
    /// # Errors
    /// 400 with all errors of the body.
    pub fn content<T>(&self, form: &Form<T>) -> ApiResult<T> {
        self.read(|reader| reader.rule(form, &self.given, &Value::Null))
    }

    fn stored<T: DocumentBody>(&self) -> ApiResult<Option<Document>> {
        let Some((id, _)) = self.target else { return Ok(None) };
        self.rows.document::<T>(id.into()).map_err(Problem::storage)
    }

    /// Returns the content of the stored rule; null if there is none.
    ///
    /// # Errors
    /// 500 when the rule cannot be read.
    pub fn stored_content<T: DocumentBody>(&self) -> ApiResult<Value> {
        let stored = self.stored::<T>()?.map(|stored| stored.read::<T>()).transpose()?;
        Ok(json!(stored))
    }

    /// Returns a request that applies only to the version that was read here.
    ///
    /// # Errors
    /// 500 when the rule cannot be read.
    pub fn request<T: DocumentBody>(&self, operation: DocumentOperation) -> ApiResult<DocumentRequest> {
        let (kind, stored, target) = (T::KIND.number, self.stored::<T>()?, self.target.as_ref());
        let if_version = target.map(|(id, expected)| expected.choose(version_before(stored.as_ref(), kind, *id)));
        Ok(DocumentRequest::of_kind(kind, target.map(|(id, _)| *id), operation).if_version(if_version))
    }

    /// Returns the request that replaces the version that was read here.
    pub fn replace_with<T: DocumentBody>(&self, content: &T) -> ApiResult<Command> {
        Ok(self.request::<T>(DocumentOperation::Put(json_text(content)))?.into())
    }

    /// Returns the request that merges the body into the stored rule.
    ///
    /// # Errors
    /// 400 with all errors of the resulting rule.
    pub fn patch<T: DocumentBody>(&self, form: &Form<T>) -> ApiResult<DocumentRequest> {
        let unchanged = self.request::<T>(DocumentOperation::Patch("{}".to_owned()))?;
        let Some(stored) = self.stored::<T>()?.filter(|stored| Some(stored.version) == unchanged.if_version) else {
            // The leader refuses it with 404 or 412, and stores that under the idempotency key. If
            // the rule reaches the version in between, the invalid patch fails and can be retried.
            return self.request::<T>(DocumentOperation::Patch("null".to_owned()));
        };
        let before: T = stored.read()?;
        let after: T = self.read(|reader| {
            if self.given == json!({}) {
                reader.wrong("", "REQUIRED", "must have at least one field");
            }
            let after = reader.rule(form, &self.given, &json!(before))?;
            Ok(after.inspect(|after| (form.check_change)(after, &before, &self.given, reader)))
        })?;
        if after == before { Ok(unchanged) } else { self.request::<T>(DocumentOperation::Put(json_text(&after))) }
    }

    /// Returns the answer to an earlier request with this key, or else submits a command.
    ///
    /// # Errors
    /// Those of `command`, and of [`Call::write`].
    pub async fn submit(self, call: &Call, command: impl FnOnce(&Self) -> ApiResult<Command>) -> ApiResult<Written> {
        let target = self.target.as_ref().map(|(id, expected)| (*id, expected));
        let sent = SentRequest::find(call, &self.rows, target, &self.given)?;
        match sent.answer()? {
            Some(written) => Ok(written),
            None if sent.is_key_used() => Err(WriteError::KeyReused.into()),
            None => {
                let command = command(&self)?;
                drop(self);
                call.write_under(sent.key, command).await
            }
        }
    }
}
