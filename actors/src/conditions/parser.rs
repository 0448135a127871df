//! Checks the names and types in the syntax tree of an expression, and keeps only what conditions permit.

use std::fmt::Display;

use agora_domain::{
    ErrorText, SkuId,
    catalogue::Category,
    country::{Country, iso_code},
    document::DocumentId,
    fields::FieldValue,
    id::PrefixedId,
    pricing::{CONDITION_CHARS_MAX, canonical_place, country_of_region, is_country},
    time::Timestamp,
};
use minijinja::{
    machinery::{
        ast::{BinOp, BinOpKind, CallArg, Expr, UnaryOpKind},
        parse_expr,
    },
    value::ValueKind,
};

use super::{
    expression::{Expression, Infix, Subexpression},
    spelling::closest,
    variables::{
        ConditionPlace, ConditionVariable,
        DatumType::{self, Boolean, Integer, List, Text},
        VariableSource,
    },
};

/// Maximum number of opening brackets. With [`CONDITION_CHARS_MAX`], it bounds the stack of the parser.
const BRACKETS_MAX: usize = 50;
/// Maximum height of the tree. It bounds the stack of the checker and of an evaluation.
const DEPTH_MAX: usize = 100;

/// Habits from other languages, and their replacements.
const REPLACEMENTS: [(&str, &str); 8] =
    [("=", "=="), ("&", "and"), ("AND", "and"), ("|", "or"), ("OR", "or"), ("!", "not"), ("‘", "'"), ("“", "\"")];

#[derive(Debug)]
pub struct ExpressionFault {
    /// In characters, from 1.
    pub position: usize,
    pub reason: ErrorText,
}

impl From<ExpressionFault> for ErrorText {
    fn from(fault: ExpressionFault) -> Self {
        ErrorText::new("at character {position}: ").with("position", fault.position).followed_by(fault.reason)
    }
}

type Parsed<T> = Result<T, ExpressionFault>;

struct TypedPart {
    part: Subexpression,
    kind: DatumType,
    /// The offset of its first name or constant, in bytes.
    at: u32,
}

struct ExpressionChecker<'a> {
    source: &'a str,
    place: ConditionPlace,
    known: &'a [ConditionVariable],
    named: Vec<ConditionVariable>,
    depth: usize,
}

impl Expression {
    /// # Errors
    /// The first mistake in `source`.
    pub fn parse(source: &str, place: ConditionPlace, known: &[ConditionVariable]) -> Result<Self, ExpressionFault> {
        let mut checker = ExpressionChecker { source, place, known, named: Vec::new(), depth: 0 };
        let tree = checker.syntax_tree()?;
        let root = checker.typed(&tree, if place == ConditionPlace::Surcharge { Integer } else { Boolean })?;
        Ok(Self { source: source.to_owned(), root: Some(root), variables: checker.named, has_failed: false.into() })
    }
}

impl<'a> ExpressionChecker<'a> {
    fn syntax_tree(&self) -> Parsed<Expr<'a>> {
        let source = self.source;
        if let Some((at, _)) = source.char_indices().nth(CONDITION_CHARS_MAX) {
            return self.fault(at as u32, "too long: shorten it");
        }
        if let Some((at, _)) = source.match_indices(['(', '[', '{']).nth(BRACKETS_MAX) {
            return self.keyed_fault(at as u32, "too many brackets: use fewer");
        }

        parse_expr(source).or_else(|error| {
            let at = error.range().map_or(0, |range| range.start);
            let rest = source.get(at..).filter(|rest| !rest.starts_with("==") && !rest.starts_with("!="));
            let Some((typed, meant)) = REPLACEMENTS.iter().find(|one| rest.unwrap_or_default().starts_with(one.0))
            else {
                return self.fault(at as u32, error.detail().unwrap_or("invalid syntax"));
            };
            let reason =
                ErrorText::new("unexpected {name}: did you mean {similar}").with("name", typed).with("similar", meant);
            self.keyed_fault(at as u32, reason)
        })
    }

    fn check(&mut self, tree: &Expr<'_>) -> Parsed<TypedPart> {
        if self.depth == DEPTH_MAX {
            return self.keyed_fault(tree.span().start_offset, "too many operators: use fewer");
        }

        self.depth += 1;
        let checked = match dotted_name(tree) {
            Some((name, at)) => self.variable(&name, at),
            None => self.operation(tree),
        };
        self.depth -= 1;
        checked
    }

    fn operation(&mut self, tree: &Expr<'_>) -> Parsed<TypedPart> {
        let at = tree.span().start_offset;
        let (part, kind) = match tree {
            Expr::BinOp(binary) => return self.binary(binary),
            Expr::Const(constant) => {
                let value = &constant.value;
                let (value, kind) = match (value.as_str(), value.as_i64().filter(|_| value.is_integer())) {
                    (Some(text), _) => (FieldValue::Text(text.to_owned()), Text),
                    (_, Some(number)) => (FieldValue::Integer(number), Integer),
                    _ if value.kind() == ValueKind::Bool => (FieldValue::Boolean(value.is_true()), Boolean),
                    _ => {
                        return self.keyed_fault(at, "expected a whole number of up to 18 digits: write 19.99 as 1999");
                    }
                };
                (Subexpression::Constant(value), kind)
            }
            Expr::UnaryOp(unary) if matches!(unary.op, UnaryOpKind::Not) => {
                (Subexpression::Not(Box::new(self.typed(&unary.expr, Boolean)?)), Boolean)
            }
            Expr::UnaryOp(unary) => {
                let sides = [Subexpression::Constant(FieldValue::Integer(0)), self.typed(&unary.expr, Integer)?];
                (Subexpression::Binary(Infix::Subtract, Box::new(sides)), Integer)
            }
            Expr::IfExpr(choice) => {
                let then = self.check(&choice.true_expr)?;
                let test = self.typed(&choice.test_expr, Boolean)?;
                let Some(otherwise) = &choice.false_expr else {
                    return self.fault(then.at, "if needs an else: add one");
                };
                let parts = [test, then.part, self.typed(otherwise, then.kind)?];
                (Subexpression::If(Box::new(parts)), then.kind)
            }
            Expr::Filter(filter) => match (filter.name, &filter.expr, filter.args.as_slice()) {
                ("lower", Some(inner), []) => (Subexpression::Lower(Box::new(self.typed(inner, Text)?)), Text),
                ("length", Some(inner), []) => {
                    let inner = self.check(inner)?;
                    let counted = if inner.kind == List { inner.part } else { self.of_type(inner, Text)? };
                    (Subexpression::Length(Box::new(counted)), Integer)
                }
                _ => return self.fault(at, "unknown filter: use length or lower"),
            },
            Expr::Test(test) => match (test.name, test.args.as_slice()) {
                ("startingwith", [CallArg::Pos(start)]) => return self.pair(&test.expr, Infix::Starts, start),
                ("endingwith", [CallArg::Pos(end)]) => return self.pair(&test.expr, Infix::Ends, end),
                _ => return self.fault(at, "unknown test: use ==, startingwith('a') or endingwith('a')"),
            },
            Expr::Compare(_) => return self.fault(at, "several comparisons in a row: join them with and"),
            Expr::List(_) | Expr::Tuple(_) => return self.fault(at, "misplaced list: write a name and in ['a', 'b']"),
            _ => return self.fault(at, "calls, indexes and maps are not permitted: use in, a filter or a test"),
        };
        Ok(TypedPart { part, kind, at })
    }

    fn binary(&mut self, BinOp { op, left, right }: &BinOp<'_>) -> Parsed<TypedPart> {
        let infix = match op {
            BinOpKind::ScOr => Infix::Or,
            BinOpKind::ScAnd => Infix::And,
            BinOpKind::Eq | BinOpKind::Ne => Infix::Equal,
            BinOpKind::Lt | BinOpKind::Gte => Infix::Less,
            BinOpKind::Gt | BinOpKind::Lte => Infix::Greater,
            BinOpKind::In => Infix::In,
            BinOpKind::Add => Infix::Add,
            BinOpKind::Sub => Infix::Subtract,
            BinOpKind::Mul => Infix::Multiply,
            BinOpKind::FloorDiv => Infix::Divide,
            BinOpKind::Rem => Infix::Remainder,
            BinOpKind::Div => return self.keyed_fault(left.span().end_offset, "/ gives fractions: did you mean //"),
            BinOpKind::Pow | BinOpKind::Concat => {
                return self.keyed_fault(left.span().end_offset, "unknown operator: use + - * // %");
            }
        };
        if let (Infix::In, Expr::List(list)) = (infix, right) {
            return self.one_of(left, &list.items);
        }

        let mut checked = self.pair(left, infix, right)?;
        if matches!(op, BinOpKind::Ne | BinOpKind::Gte | BinOpKind::Lte) {
            checked.part = Subexpression::Not(Box::new(checked.part));
        }
        Ok(checked)
    }

    fn pair(&mut self, left: &Expr<'_>, infix: Infix, right: &Expr<'_>) -> Parsed<TypedPart> {
        let mut left = self.check(left)?;
        let mut right = self.check(right)?;
        let at = left.at;
        let is_by_zero = matches!(right.part, Subexpression::Constant(FieldValue::Integer(0)));
        let (left_kind, kind) = match infix {
            Infix::Or | Infix::And => (Boolean, Boolean),
            Infix::Equal if left.kind == List => return self.fault(at, "this is a list: write 'a' in before it"),
            Infix::Equal => (left.kind, Boolean),
            Infix::Less | Infix::Greater if left.kind != Text => (Integer, Boolean),
            Infix::Less | Infix::Greater | Infix::In | Infix::Starts | Infix::Ends => (Text, Boolean),
            Infix::Divide | Infix::Remainder if is_by_zero => {
                return self.keyed_fault(right.at, "division by zero: use another number");
            }
            Infix::Add | Infix::Subtract | Infix::Multiply | Infix::Divide | Infix::Remainder => (Integer, Integer),
        };
        let right_kind = if infix == Infix::In && right.kind == List { List } else { left_kind };

        let is_whole = matches!(infix, Infix::Equal | Infix::Less | Infix::Greater) || right_kind == List;
        self.adapt(&mut right, &left, is_whole)?;
        self.adapt(&mut left, &right, is_whole)?;

        let sides = [self.of_type(left, left_kind)?, self.of_type(right, right_kind)?];
        Ok(TypedPart { part: Subexpression::Binary(infix, Box::new(sides)), kind, at })
    }

    fn one_of(&mut self, left: &Expr<'_>, items: &[Expr<'_>]) -> Parsed<TypedPart> {
        let left = self.check(left)?;
        let mut listed = Vec::new();
        for item in items {
            let mut item = self.check(item)?;
            let at = item.at;
            self.adapt(&mut item, &left, true)?;
            match self.of_type(item, left.kind)? {
                Subexpression::Constant(value) => listed.push(value),
                _ => return self.fault(at, "a list has only plain numbers or texts: compare others with =="),
            }
        }
        Ok(TypedPart { part: Subexpression::OneOf(Box::new(left.part), listed), kind: Boolean, at: left.at })
    }

    /// Gives a text the form of the variable with which it is compared, and rejects one that it never has.
    fn adapt(&mut self, constant: &mut TypedPart, other: &TypedPart, is_whole: bool) -> Parsed<()> {
        let Subexpression::Constant(FieldValue::Text(text)) = &mut constant.part else { return Ok(()) };
        let Subexpression::Variable(at) = other.part else { return Ok(()) };

        let code = text.to_ascii_uppercase();
        let wanted = |form: &str| self.fault::<()>(constant.at, format!("this never matches: write {form}"));
        let variable = &self.named[at];
        let is_chosen =
            |one: &String, text: &str| one == text || (variable.kind == List && one.eq_ignore_ascii_case(text));
        match variable.source {
            VariableSource::Postcode => *text = code.replace([' ', '-'], ""),
            VariableSource::Currency | VariableSource::Level | VariableSource::Shipping => *text = code,
            VariableSource::Title => *text = text.to_lowercase(),
            _ if !is_whole || text.is_empty() => {}
            VariableSource::BillingCountry if code.is_empty() => {}
            VariableSource::Country | VariableSource::BillingCountry if is_country(&code) => {
                *text = iso_code(&code).to_owned();
            }
            VariableSource::Country | VariableSource::BillingCountry => wanted("a code such as 'GB'")?,
            VariableSource::Region if country_of_region(&code).is_some_and(|of| !has_region_list(of)) => {
                return self
                    .keyed_fault(constant.at, "buyers choose no region in this country: use address.postal_code");
            }
            VariableSource::Region if country_of_region(&code).is_some() => *text = canonical_place(&code).to_owned(),
            VariableSource::Region => wanted("a code such as 'US-NY'")?,
            VariableSource::Properties => match text.split_once([':', '：']) {
                Some((name, value)) => *text = format!("{}:{}", name.trim(), value.trim()).to_lowercase(),
                None => wanted("a name and a value such as 'Colour:Red'")?,
            },
            VariableSource::Sku if SkuId::parse_prefixed(text).is_err() => wanted("the id of a SKU")?,
            VariableSource::Categories if DocumentId::<Category>::parse_prefixed(text).is_err() => {
                wanted("the id of a category")?
            }
            _ if variable.is_date && format!("{text}T00:00:00.000Z").parse::<Timestamp>().is_err() => {
                wanted("a date such as '2027-01-31'")?
            }
            _ if variable.choices.is_empty() || variable.choices.iter().any(|one| is_chosen(one, text.as_str())) => {}
            _ => {
                let choices = Vec::from_iter(variable.choices.iter().map(String::as_str));
                let in_other_case = choices.iter().copied().find(|one| one.eq_ignore_ascii_case(&code));
                let similar = in_other_case.or(closest(text, &choices)).unwrap_or(choices[0]);
                return self.keyed_fault(constant.at, unknown(&format!("'{text}'"), &format!("'{similar}'")));
            }
        }

        if matches!(variable.source, VariableSource::Country | VariableSource::Region) && is_whole {
            self.named[at].places.push(text.clone());
        }
        Ok(())
    }

    fn variable(&mut self, name: &str, at: u32) -> Parsed<TypedPart> {
        let Self { known, place, .. } = *self;
        let visible = || known.iter().filter(move |one| one.group.places().contains(&place));
        if let Some(variable) = visible().find(|one| one.name == name) {
            let position = self.named.iter().position(|one| one.name == name).unwrap_or(self.named.len());
            if position == self.named.len() {
                self.named.push(variable.clone());
            }
            return Ok(TypedPart { part: Subexpression::Variable(position), kind: variable.kind, at });
        }

        let names: Vec<&str> = visible().map(|one| one.name.as_str()).collect();
        let longer = names.iter().copied().find(|one| name.len() > 3 && one.contains(name));
        let exists = known.iter().any(|one| one.name == name);
        let reason = match longer.or_else(|| closest(name, &names)) {
            Some(similar) if exists => ErrorText::new("{name} has no value here: did you mean {similar}")
                .with("name", name)
                .with("similar", similar),
            Some(similar) => unknown(name, similar),
            None => {
                ErrorText::new("{name} cannot be read here: see GET /conditions/variables, or put a text in quotes")
                    .with("name", name)
            }
        };
        self.keyed_fault(at, reason)
    }

    fn typed(&mut self, tree: &Expr<'_>, kind: DatumType) -> Parsed<Subexpression> {
        let value = self.check(tree)?;
        self.of_type(value, kind)
    }

    fn of_type(&self, value: TypedPart, kind: DatumType) -> Parsed<Subexpression> {
        let name = |kind| match kind {
            Boolean => "a comparison",
            Integer => "a number",
            Text => "a text",
            List => "a list",
        };
        if value.kind == kind {
            Ok(value.part)
        } else {
            self.fault(value.at, format!("expected {}, found {}", name(kind), name(value.kind)))
        }
    }

    /// Fails with a reason that merchants read in English.
    fn fault<T>(&self, at: u32, reason: impl Display) -> Parsed<T> {
        self.keyed_fault(at, ErrorText::new("{reason}").with("reason", reason))
    }

    /// Fails with a reason that has a sentence of its own in `errors.json`.
    fn keyed_fault<T>(&self, at: u32, reason: impl Into<ErrorText>) -> Parsed<T> {
        let position = self.source.char_indices().take_while(|(offset, _)| *offset < at as usize).count() + 1;
        Err(ExpressionFault { position, reason: reason.into() })
    }
}

fn unknown(name: &str, similar: &str) -> ErrorText {
    ErrorText::new("{name} is unknown: did you mean {similar}").with("name", name).with("similar", similar)
}

/// Whether the checkout offers the regions of a country. Otherwise buyers would have to know their codes.
fn has_region_list(country: &str) -> bool {
    Country::of(country).is_some_and(|of| !of.regions.is_empty())
}

/// Returns a name such as `address.country`, and its offset.
fn dotted_name(tree: &Expr<'_>) -> Option<(String, u32)> {
    match tree {
        Expr::Var(first) => Some((first.id.to_owned(), first.span().start_offset)),
        Expr::GetAttr(last) => dotted_name(&last.expr).map(|(name, at)| (name + "." + last.name, at)),
        _ => None,
    }
}
