//! A checked expression, and its evaluation.

use std::{
    borrow::Cow,
    mem::discriminant,
    sync::atomic::{AtomicBool, Ordering},
};

use agora_domain::{Uid, catalogue::Category, document::DocumentId, fields::FieldValue, id::PrefixedId};

use super::variables::{ConditionVariable, DatumType, VariableGroup, VariableSource};

#[derive(Debug, PartialEq, PartialOrd)]
pub(crate) enum Datum<'a> {
    Boolean(bool),
    Integer(i64),
    Text(Cow<'a, str>),
    List(&'a [String]),
    Categories(&'a [Uid]),
}

/// The reason why an expression has no value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Doubt {
    /// It depends on something that the buyer has not entered yet.
    Waiting,
    /// An overflow, or a division by zero.
    Failed,
}

pub(crate) type Evaluated<'a> = Result<Datum<'a>, Doubt>;

impl<'a> Datum<'a> {
    pub(crate) fn text(text: &'a str) -> Self {
        Self::Text(Cow::Borrowed(text))
    }

    /// An unset field has the empty value of its type. So has a number that an erasure has replaced by a text.
    pub(crate) fn of_field(value: Option<&'a FieldValue>, kind: DatumType) -> Self {
        let empty = match kind {
            DatumType::Boolean => Self::Boolean(false),
            DatumType::Integer => Self::Integer(0),
            DatumType::Text => Self::text(""),
            DatumType::List => Self::List(&[]),
        };
        value.map(Self::of).filter(|value| discriminant(value) == discriminant(&empty)).unwrap_or(empty)
    }

    fn of(value: &'a FieldValue) -> Self {
        match value {
            FieldValue::Boolean(value) => Self::Boolean(*value),
            FieldValue::Integer(number) => Self::Integer(*number),
            FieldValue::Text(text) => Self::text(text),
            FieldValue::List(texts) => Self::List(texts),
        }
    }

    pub(crate) fn is_true(&self) -> bool {
        matches!(self, Self::Boolean(true))
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Infix {
    Or,
    And,
    Equal,
    Less,
    Greater,
    In,
    Starts,
    Ends,
    Add,
    Subtract,
    Multiply,
    Divide,
    Remainder,
}

pub(super) enum Subexpression {
    Constant(FieldValue),
    /// A position in [`Expression::variables`].
    Variable(usize),
    Not(Box<Self>),
    Length(Box<Self>),
    Lower(Box<Self>),
    OneOf(Box<Self>, Vec<FieldValue>),
    Binary(Infix, Box<[Self; 2]>),
    /// The test, and the results if it is true and if it is false.
    If(Box<[Self; 3]>),
}

pub struct Expression {
    pub(super) source: String,
    /// `None` if a stored expression can no longer be parsed, so that it always fails.
    pub(super) root: Option<Subexpression>,
    /// Those that it names.
    pub variables: Vec<ConditionVariable>,
    pub(super) has_failed: AtomicBool,
}

impl Expression {
    pub fn reads(&self, groups: &[VariableGroup]) -> bool {
        self.variables.iter().any(|variable| groups.contains(&variable.group))
    }

    pub(crate) fn names(&self, source: VariableSource) -> bool {
        self.variables.iter().any(|variable| variable.source == source)
    }

    pub(crate) fn is_about_lines(&self) -> bool {
        self.reads(&[VariableGroup::Goods, VariableGroup::LineValues, VariableGroup::Line])
    }

    pub(crate) fn evaluate<'a>(&'a self, read: &dyn Fn(&ConditionVariable) -> Evaluated<'a>) -> Evaluated<'a> {
        let result = self.root.as_ref().map_or(Err(Doubt::Failed), |root| root.value(&|at| read(&self.variables[at])));
        if matches!(result, Err(Doubt::Failed)) && !self.has_failed.swap(true, Ordering::Relaxed) {
            tracing::warn!(expression = %self.source, "condition failed; deciding against the purchase");
        }
        result
    }
}

impl Subexpression {
    fn value<'a>(&'a self, read: &dyn Fn(usize) -> Evaluated<'a>) -> Evaluated<'a> {
        Ok(match self {
            Self::Constant(value) => Datum::of(value),
            Self::Variable(at) => read(*at)?,
            Self::Not(inner) => Datum::Boolean(!inner.value(read)?.is_true()),
            Self::Length(inner) => Datum::Integer(match inner.value(read)? {
                Datum::Text(text) => text.chars().count() as i64,
                Datum::List(texts) => texts.len() as i64,
                Datum::Categories(ids) => ids.len() as i64,
                Datum::Boolean(_) | Datum::Integer(_) => return Err(Doubt::Failed),
            }),
            Self::Lower(inner) => match inner.value(read)? {
                Datum::Text(text) => Datum::Text(text.to_lowercase().into()),
                _ => return Err(Doubt::Failed),
            },
            Self::OneOf(inner, listed) => {
                let value = inner.value(read)?;
                Datum::Boolean(listed.iter().any(|one| Datum::of(one) == value))
            }
            Self::Binary(infix @ (Infix::Or | Infix::And), sides) => {
                // One side can decide while the other one waits.
                let decisive = Ok(Datum::Boolean(*infix == Infix::Or));
                let left = sides[0].value(read);
                if left == decisive || left == Err(Doubt::Failed) {
                    return left;
                }

                let right = sides[1].value(read);
                return if right == decisive { right } else { left.and(right) };
            }
            Self::Binary(infix, sides) => {
                let left = sides[0].value(read)?;
                let right = sides[1].value(read)?;
                // A date that was not entered is neither early nor late.
                if matches!(infix, Infix::Less | Infix::Greater) && [&left, &right].contains(&&Datum::text("")) {
                    return Err(Doubt::Waiting);
                }
                infix.apply(left, right).ok_or(Doubt::Failed)?
            }
            Self::If(parts) => parts[if parts[0].value(read)?.is_true() { 1 } else { 2 }].value(read)?,
        })
    }
}

impl Infix {
    fn apply<'a>(self, left: Datum<'a>, right: Datum<'a>) -> Option<Datum<'a>> {
        use Datum::{Boolean, Categories, Integer, List, Text};
        Some(match (self, left, right) {
            (Self::Equal, left, right) => Boolean(left == right),
            (Self::Less, left, right) => Boolean(left < right),
            (Self::Greater, left, right) => Boolean(left > right),
            (Self::In, Text(part), Text(text)) => Boolean(text.contains(&*part)),
            (Self::In, Text(text), List(texts)) => Boolean(texts.iter().any(|one| one.eq_ignore_ascii_case(&text))),
            (Self::In, Text(id), Categories(ids)) => {
                Boolean(DocumentId::<Category>::parse_prefixed(&id).is_ok_and(|id| ids.contains(&id.uid())))
            }
            (Self::Starts, Text(text), Text(start)) => Boolean(text.starts_with(&*start)),
            (Self::Ends, Text(text), Text(end)) => Boolean(text.ends_with(&*end)),
            (Self::Add, Integer(left), Integer(right)) => Integer(left.checked_add(right)?),
            (Self::Subtract, Integer(left), Integer(right)) => Integer(left.checked_sub(right)?),
            (Self::Multiply, Integer(left), Integer(right)) => Integer(left.checked_mul(right)?),
            (Self::Divide, Integer(left), Integer(right)) => Integer(left.checked_div_euclid(right)?),
            (Self::Remainder, Integer(left), Integer(right)) => Integer(left.checked_rem_euclid(right)?),
            _ => return None,
        })
    }
}
