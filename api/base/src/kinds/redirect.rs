//! A redirect that the merchant has entered for an address at which the storefront has no page.

use agora_domain::{
    ErrorText,
    check::{Check, CheckedRule, FieldFault},
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, NoAction},
    form,
    people::{AuditTopic, Permission},
    shop::{KEY_PARAMETERS_MAX, WebLink},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Maximum number of redirects that are followed from one address.
pub const REDIRECT_HOPS_MAX: usize = 10;
/// Maximum length of either address, in characters.
const ADDRESS_CHARS_MAX: usize = 1_000;
/// Paths at which the storefront always has a page.
pub const FIXED_PAGES: [&str; 7] = ["/", "/search", "/cart", "/checkout", "/account", "/sitemap.xml", "/robots.txt"];
/// Paths that never reach the storefront, besides those below `/api/`.
const NODE_PATHS: [&str; 6] = ["/console", "/api-docs", "/metrics", "/livez", "/readyz", "/healthz"];

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Redirect {
    /// The old address, of up to 1,000 characters. It is stored decoded, in lower case, and without
    /// host and trailing slash. It cannot be changed.
    ///
    /// A [`WebLink::key`].
    #[schemars(transform = form::example("/pages/contact"), transform = form::fixed)]
    pub from: String,
    /// A path of the shop or a complete HTTP or HTTPS address, of up to 1,000 characters.
    #[schemars(transform = form::example("/p/green-tea"))]
    pub to: String,
}

impl Redirect {
    /// Returns a redirect as it is stored. Invalid addresses are left for [`CheckedRule::faults`].
    pub fn new(from: &str, to: &str) -> Self {
        let from = WebLink::parse(from).map_or_else(|| from.to_owned(), |link| link.key(usize::MAX));
        Self { from, to: to.trim().to_owned() }
    }

    /// Returns where one redirect leads from an address of the shop. `target_of` returns the `to` of a
    /// `from`. Advertisers append their parameters, so the longest start of the query that has a
    /// redirect is used, and the rest is passed on.
    ///
    /// # Errors
    /// Those of `target_of`.
    pub fn follow<E>(
        link: &WebLink,
        target_of: &impl Fn(&str) -> Result<Option<String>, E>,
    ) -> Result<Option<WebLink>, E> {
        for count in (0..=link.parameter_count().min(KEY_PARAMETERS_MAX)).rev() {
            if let Some(target) = target_of(&link.key(count))? {
                return Ok(WebLink::parse(&target).map(|target| target.with_parameters_of(link, count)));
            }
        }
        Ok(None)
    }

    /// Returns the faults of this redirect alone or, if there are none, among the others.
    ///
    /// # Errors
    /// Those of `target_of`, which is as in [`Self::follow`].
    pub fn faults_among<E>(
        &self,
        target_of: &impl Fn(&str) -> Result<Option<String>, E>,
    ) -> Result<Vec<FieldFault>, E> {
        let mut check = Check { faults: self.faults() };
        let with_this = |from: &str| if from == self.from { Ok(Some(self.to.clone())) } else { target_of(from) };
        let mut next = WebLink::parse(&self.from).filter(|_| !check.has_errors());
        for _ in 0..REDIRECT_HOPS_MAX {
            let Some(link) = next else { return Ok(check.faults) };
            next = Self::follow(&link, &with_this)?.filter(|target| target.origin.is_empty());
        }
        check.wrong("/to", "INVALID", "must not lead back to the old address, or through a long chain of redirects");
        Ok(check.faults)
    }
}

impl CheckedRule for Redirect {
    fn check_rules(&self, check: &mut Check) {
        for (at, text) in [("/from", &self.from), ("/to", &self.to)] {
            match WebLink::parse(text) {
                Some(_) => check.line(at, text, ADDRESS_CHARS_MAX),
                None => check.wrong(at, "INVALID", "must be a path such as /old-page, or begin with https://"),
            }
        }
        if let Some(link) = WebLink::parse(&self.from) {
            let (path, count) = (link.path(), link.parameter_count());
            // WordPress names pages by parameters of the home page.
            let is_page = FIXED_PAGES.contains(&path) && (path != "/" || count == 0);
            let is_taken = is_page || NODE_PATHS.contains(&path) || path.starts_with("/api/");
            check.require(!is_taken, "/from", "must not be an address that the shop itself uses");
            let message = ErrorText::new("must have at most {max} parameters, has {count}")
                .with("max", KEY_PARAMETERS_MAX)
                .with("count", count);
            check.require(count <= KEY_PARAMETERS_MAX, "/from", message);
        }
    }
}

impl DocumentBody for Redirect {
    const KIND: DocumentKind = DocumentKind {
        number: 49,
        name: "redirect",
        id_prefix: "rdr_",
        event_prefix: "shop.redirect",
        event_verbs: &["created", "changed", "deleted"],
        read_permission: Permission::SettingsRead,
        audit_topic: AuditTopic::Settings,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: None,
    };
    type Action = NoAction;

    fn code(&self) -> Option<&str> {
        Some(&self.from)
    }
}
