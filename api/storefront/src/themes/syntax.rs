//! The part of Jinja that themes may use.
//!
//! **Invariant:** a template cannot build a value that is deeper or much larger than those it was given.
//! Fuel alone is not enough: minijinja prints, compares and drops nested values without counting, and it
//! compares and indexes a text of any length for one unit.

use std::{collections::BTreeSet, fmt};

use agora_actors::conditions::closest;
use minijinja::{
    Template,
    machinery::{Instruction, Token, get_compiled_template, tokenize},
    syntax::SyntaxConfig,
};

/// The public contract of templates. A released name is never removed.
pub const VARIABLES: &str = include_str!("../../theme/variables.txt");

/// Maximum size of a template, in bytes. Minijinja's lexer panics at an error beyond column 65,534.
const TEMPLATE_BYTES_MAX: usize = 60_000;
/// Maximum number of tokens in a tag, and of `elif` in a file. The parser recurses for each without a limit.
const CHAIN_MAX: usize = 100;
/// Maximum number in `list[n]`.
const INDEX_MAX: usize = 999;

const STATEMENTS: &[&str] = &["if", "elif", "else", "endif", "for", "endfor", "set", "with", "endwith", "include"];
const KEYWORDS: &[&str] = &["and", "or", "not", "in", "is", "if", "else", "true", "false", "none"];
const FILTERS: &[&str] =
    &["capitalize", "contains", "first", "last", "length", "lower", "plus", "skip", "take", "times", "upper"];
const TESTS: &[&str] = &["defined", "even", "none", "odd"];
const FUNCTIONS: &[&str] = &["asset", "icon", "t", "url"];

/// A byte offset in a [`joined`] template, and what is wrong there.
pub type Mistake = (usize, String);

#[derive(Clone, Debug)]
pub struct ThemeFault {
    pub path: String,
    pub line: usize,
    pub column: usize,
    pub problem: String,
}

impl ThemeFault {
    pub fn of_file(path: &str, problem: impl Into<String>) -> Self {
        Self { path: path.chars().take(CHAIN_MAX).collect(), line: 1, column: 1, problem: problem.into() }
    }

    /// Finds a mistake in the `source` as its author wrote it.
    pub fn at(path: &str, source: &str, (mut offset, problem): Mistake) -> Self {
        let mut fault = Self::of_file(path, problem);
        for (row, gap, line) in lines(source) {
            let text = line.trim_ascii();
            offset = offset.saturating_sub(gap.len());
            let indentation = line.len() - line.trim_ascii_start().len();
            fault.line = row + 1;
            fault.column = indentation + text.char_indices().take_while(|(at, _)| *at < offset).count() + 1;

            let Some(rest) = offset.checked_sub(text.len()) else { break };
            offset = rest;
        }
        fault
    }
}

impl fmt::Display for ThemeFault {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}, line {}, column {}: {}", self.path, self.line, self.column, self.problem)
    }
}

/// Returns each line that is not blank, after its index and what replaces the line break before it.
fn lines(source: &str) -> impl Iterator<Item = (usize, &'static str, &str)> {
    let all = source.trim_start_matches('\u{feff}').lines().enumerate();
    let mut previous = "";
    all.filter(|(_, line)| !line.trim_ascii().is_empty()).map(move |(row, line)| {
        let is_between_tags = previous.ends_with(['>', '}']) && line.trim_ascii().starts_with(['<', '{']);
        let gap = if is_between_tags || previous.is_empty() { "" } else { " " };
        previous = line.trim_ascii();
        (row, gap, line)
    })
}

/// Removes the line breaks between tags, and replaces the others by a space.
pub fn joined(source: &str) -> String {
    lines(source).flat_map(|(_, gap, line)| [gap, line.trim_ascii()]).collect()
}

/// The names in a template, after their offsets.
#[derive(Default)]
pub struct UsedNames<'a> {
    pub locals: Vec<&'a str>,
    pub variables: Vec<(usize, &'a str)>,
    pub includes: Vec<(usize, &'a str)>,
    /// With the name before the dot, if there is one.
    members: Vec<(usize, &'a str, &'a str)>,
    inline_style: Option<usize>,
}

pub fn one_of(known: &[&str], what: &str, offset: usize, name: &str) -> Result<(), Mistake> {
    if known.contains(&name) {
        return Ok(());
    }

    let name: String = name.chars().take(CHAIN_MAX).collect();
    let advice = match closest(&name, known) {
        Some(other) => format!("did you mean `{other}`?"),
        None if (1..=20).contains(&known.len()) => format!("use one of {}", known.join(", ")),
        None => "see variables.txt, theme.json and the shop's own fields".to_owned(),
    };
    Err((offset, format!("unknown {what} `{name}`: {advice}")))
}

pub fn mistake_of(error: &minijinja::Error) -> Mistake {
    let problem = match error.detail() {
        _ if error.kind() == minijinja::ErrorKind::OutOfFuel => "the page takes too many steps: use fewer loops".into(),
        Some(detail) => detail.chars().take(3 * CHAIN_MAX).collect(),
        None => error.kind().to_string(),
    };
    (error.range().map_or(0, |range| range.start), problem)
}

/// Checks a [`joined`] template before it is parsed.
pub fn scan(source: &str) -> Result<UsedNames<'_>, Mistake> {
    if source.len() > TEMPLATE_BYTES_MAX {
        return Err((0, format!("a template has at most {TEMPLATE_BYTES_MAX} bytes: move a part to another file")));
    }

    let mut names = UsedNames::default();
    let mut tag = Vec::new();
    let mut branches = 0;
    for token in tokenize(source, false, SyntaxConfig::default()) {
        let (token, span) = token.map_err(|error| mistake_of(&error))?;
        let offset = span.start_offset as usize;
        branches += usize::from(matches!(token, Token::Ident("elif")));
        if tag.len().max(branches) > CHAIN_MAX {
            return Err((offset, format!("more than {CHAIN_MAX} parts in a tag, or `elif` in a file: split it")));
        }

        match token {
            Token::TemplateData(text) => {
                let style = text.find(" style=").or(text.find("<style")).map(|at| offset + at + 1);
                names.inline_style = names.inline_style.or(style);
            }
            Token::BlockEnd | Token::VariableEnd => names.read_tag(&std::mem::take(&mut tag))?,
            Token::Plus | Token::Mul | Token::Pow | Token::Tilde => {
                let advice = "use `|plus(n)` or `|times(n)`, and print texts one after the other";
                return Err((offset, format!("themes have no {token}: {advice}")));
            }
            _ => tag.push((offset, token)),
        }
    }
    tag.first().map_or(Ok(names), |(offset, _)| Err((*offset, "this tag is not closed".to_owned())))
}

impl<'a> UsedNames<'a> {
    /// `tag` begins with its opening token.
    fn read_tag(&mut self, tag: &[(usize, Token<'a>)]) -> Result<(), Mistake> {
        if let [(_, Token::BlockStart), (offset, Token::Ident("include")), rest @ ..] = tag {
            let [(offset, Token::Str(path))] = rest else {
                return Err((*offset, "`include` takes one name in quotes, such as \"tile.html\"".to_owned()));
            };
            self.includes.push((*offset, *path));
        }

        let mut is_loop_target = false;
        for (at, (offset, token)) in tag.iter().enumerate().skip(1) {
            let Token::Ident(name) = *token else { continue };
            let earlier = if let Token::Ident(earlier) = tag[at.saturating_sub(2)].1 { earlier } else { "" };
            match (&tag[at - 1].1, tag.get(at + 1).map(|(_, next)| next)) {
                (Token::BlockStart, _) => {
                    one_of(STATEMENTS, "statement", *offset, name)?;
                    is_loop_target = name == "for";
                }
                (Token::Pipe, _) => one_of(FILTERS, "filter", *offset, name)?,
                (Token::Ident("is"), _) if name != "not" => one_of(TESTS, "test", *offset, name)?,
                (Token::Ident("not"), _) if earlier == "is" => one_of(TESTS, "test", *offset, name)?,
                _ if name == "recursive" => return Err((*offset, "themes have no recursive loops".to_owned())),
                (Token::Dot, _) => self.members.push((*offset, earlier, name)),
                _ if KEYWORDS.contains(&name) => is_loop_target = false,
                (_, Some(Token::ParenOpen)) => one_of(FUNCTIONS, "function", *offset, name)?,
                (_, next) if is_loop_target || matches!(next, Some(Token::Assign)) => self.locals.push(name),
                _ => self.variables.push((*offset, name)),
            }
        }
        Ok(())
    }

    /// Finds misspelled names. `locals` are those of all templates, because an included one sees its caller's.
    pub fn check(&self, locals: &BTreeSet<&str>, settings: &[&str], fields: &[&str]) -> Result<(), Mistake> {
        if let Some(offset) = self.inline_style {
            return Err((offset, "browsers block inline styles here: use a class and assets/theme.css".to_owned()));
        }

        let entries = VARIABLES.lines().filter(|line| !line.starts_with('#'));
        let recorded = Vec::from_iter(entries.filter_map(|line| line.split_whitespace().next()));
        let roots = Vec::from_iter(recorded.iter().copied().filter(|name| !name.contains('.')));
        for (offset, name) in self.variables.iter().filter(|(_, name)| !locals.contains(name)) {
            one_of(&roots, "variable", *offset, name)?;
        }

        let members = Vec::from_iter(recorded.iter().filter_map(|name| name.split_once('.')));
        for &(offset, owner, name) in &self.members {
            let has_known_type = !locals.contains(owner) && members.iter().any(|(kind, _)| *kind == owner);
            let possible = members.iter().filter(|(kind, _)| !has_known_type || *kind == owner);
            match owner {
                "fields" => one_of(fields, "public field", offset, name)?,
                "settings" => one_of(settings, "setting", offset, name)?,
                _ => one_of(&Vec::from_iter(possible.map(|(_, member)| *member)), "member", offset, name)?,
            }
        }
        Ok(())
    }
}

/// Rejects the constructs that single tokens do not show.
pub fn check_instructions<'a>(template: &Template<'a, 'a>) -> Result<(), Mistake> {
    let all = &get_compiled_template(template).instructions;
    let mut offset = 0;
    // An operand of these instructions may come from another one than their predecessor.
    let mut jump_targets = BTreeSet::new();
    for (at, instruction) in (0..u32::MAX).map_while(|at| Some((at, all.get(at)?))) {
        offset = all.get_span(at).map_or(offset, |span| span.start_offset as usize);
        let problem = match instruction {
            Instruction::BuildList(Some(_)) | Instruction::BuildTuple(_) | Instruction::BuildMap(_) => {
                "a list can have only fixed texts and numbers"
            }
            Instruction::Jump(to) | Instruction::JumpIfFalseOrPop(to) | Instruction::JumpIfTrueOrPop(to) => {
                jump_targets.insert(*to);
                continue;
            }
            Instruction::GetItem if jump_targets.contains(&at) || !is_fixed_key(all.get(at.saturating_sub(1))) => {
                "`[…]` takes a fixed text or a small number: use `|last` or `|skip(n)|first`"
            }
            // These are the output of other templates, which can have megabytes.
            Instruction::Lookup("main" | "sections") if !prints_or_tests(all.get(at + 1)) => {
                "`main` and `sections` can only be printed, or tested alone with `if`"
            }
            Instruction::Lookup("page") => match all.get(at + 1) {
                Some(Instruction::GetAttr(member)) if *member != "body" || prints_or_tests(all.get(at + 2)) => continue,
                next if prints_or_tests(next) => continue,
                _ => "`page` and `page.body` can only be printed, or tested alone with `if`",
            },
            Instruction::Slice => "themes have no slices: use `|skip(n)` and `|take(n)`",
            Instruction::In => "`in` is only for loops: use `|contains(value)`",
            Instruction::CompareAndPreserve(_) => "compare two values at a time, and join the results with `and`",
            Instruction::CallMethod(..) | Instruction::CallObject(_) | Instruction::CallBlock(_) => {
                "themes have no methods: use a filter"
            }
            _ => continue,
        };
        return Err((offset, problem.to_owned()));
    }
    Ok(())
}

fn is_fixed_key(instruction: Option<&Instruction<'_>>) -> bool {
    let Some(Instruction::LoadConst(key)) = instruction else { return false };
    key.as_str().is_some() || key.as_usize().is_some_and(|index| index <= INDEX_MAX)
}

fn prints_or_tests(instruction: Option<&Instruction<'_>>) -> bool {
    matches!(
        instruction,
        Some(Instruction::Emit | Instruction::Not | Instruction::JumpIfFalse(_) | Instruction::JumpIfFalseOrPop(_))
    )
}
