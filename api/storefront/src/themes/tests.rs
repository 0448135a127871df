//! Wrong templates get a position and advice, and no template ends or stalls a node.

use std::{
    sync::atomic::AtomicU64,
    time::{Duration, Instant},
};

use agora_domain::{Uid, shop::OfferedLanguages};
use minijinja::{Value, context};

use super::{
    compiled::{CompiledTheme, DEFAULT_FILES},
    kind::Theme,
    syntax::ThemeFault,
};
use crate::{
    template_calls::{asset, translate, url},
    visit::Visit,
};

fn compile(files: &[(&str, &str)]) -> Result<CompiledTheme, ThemeFault> {
    let files = files.iter().map(|(path, text)| ((*path).to_owned(), (*text).to_owned())).collect();
    CompiledTheme::new(Uid(1), &Theme { files, ..Theme::default() })
}

fn render(theme: &CompiledTheme) -> Result<String, ThemeFault> {
    let tiles = Value::from_iter((0..24).map(|number: u8| context! { title => "<'茶'>", stock => number }));
    let (request, ()) = http::Request::get("/?lang=en").body(()).unwrap().into_parts();
    let visit = Visit::new(request, OfferedLanguages::new(None, None, "CN"), agora_texts::install().clone());
    let title = "a".repeat(100_000);
    let variables = context! { tiles, title, t => translate(&visit), url => url(&visit), asset => asset(&visit) };
    theme.render("a.html", variables, &AtomicU64::new(0))
}

fn result_of(source: &str) -> String {
    let made =
        compile(&[("a.html", source)]).and_then(|theme| theme.check_names(&["blade_cm"]).and_then(|()| render(&theme)));
    made.unwrap_or_else(|fault| fault.to_string())
}

#[test]
fn the_default_theme_passes_the_checks_of_any_other() {
    compile(DEFAULT_FILES).and_then(|theme| theme.check_names(&[])).unwrap();
}

#[test]
fn templates_escape_texts_and_join_lines() {
    for (source, expected) in [
        ("{{ tiles[0].title }}{{ none }}{{ product.title }}", "&lt;&#39;茶&#39;&gt;"),
        ("\u{feff}<p\r\n  id=a>\r\n\r\n  <b>one\n  two</b>\n", "<p id=a><b>one two</b>"),
        ("{% for one in tiles|skip(2)|take(2) %}{{ one.stock|times(10)|plus(1) }} {% endfor %}", "21 31 "),
        ("{{ ['a', 'b']|contains('b') }} {{ title|contains('b') }}", "true false"),
        ("{{ 'aB'|upper }} {{ 'aB'|lower }} {{ 'aB'|capitalize }}{{ none|upper }}", "AB ab Ab"),
        ("{% if sections %}{{ sections }}{% endif %}{{ (none or tiles)[1]['stock'] }}", "1"),
    ] {
        assert_eq!(result_of(source), expected);
    }
}

#[test]
fn a_mistake_has_its_position_and_advice() {
    let long_tag = format!("{{{{ 1{} }}}}", " - 1".repeat(5_000));
    let long_chain = format!("{{% if 1 %}}{}", "{% elif 1 %}".repeat(4_000));
    let long_line = format!("{}{{{{ ?", "a".repeat(70_000));
    let long_result = format!("{{{{ t('{0}', a='{0}') }}}}", "{a}".repeat(100));
    let deep = "{% if 1 %}".repeat(5_000);
    for (source, expected) in [
        ("<p>\n\n  茶 {{ prodct.title }}", "line 3, column 8: unknown variable `prodct`: did you mean `product`?"),
        ("{{ product.titl }}", "column 12: unknown member `titl`: did you mean `title`?"),
        ("{{ title|uper }}", "did you mean `upper`?"),
        ("{{ asset('a.js') }}", "import it in assets/theme.js"),
        ("{{ tile.fields.blade_mc }}", "did you mean `blade_cm`?"),
        ("<p style='color: red'>", "column 4: browsers block inline styles"),
        ("{{ title|safe }}", "unknown filter"),
        ("{{ settings.colour }}", "unknown setting"),
        ("{% include 'tiles.html' %}", "did you mean `tile.html`?"),
        ("<p>\n{% endfor %}", "line 2"),
        ("<p>\n{{ title", "line 2, column 1: this tag is not closed"),
        ("<p>\n{{ tiles }}", "line 2"),
        // mitsuhiko/minijinja#924 and #907: repeating a text and adding lists aborted the process.
        ("{{ '-' * 10000000000 }}", "use `|plus(n)`"),
        ("{% set a = tiles + tiles %}", "use `|plus(n)`"),
        ("{% set a = [tiles, tiles] %}", "only fixed texts"),
        ("{% set a = tiles[1:] %}", "no slices"),
        ("{% set a %}{{ a }}{{ a }}{% endset %}", "unknown statement `endset`"),
        ("{% macro a() %}{% endmacro %}", "unknown statement"),
        ("{% for a in tiles %}{{ loop.changed(loop) }}{% endfor %}", "no methods"),
        ("{{ tiles|capitalize }}", "cannot be printed"),
        ("{{ title[-1] }}", "a small number"),
        ("{{ title[title|length or 0] }}", "a small number"),
        ("{% set a = main %}", "can only be printed"),
        ("{{ page.body == title }}", "can only be printed"),
        ("{{ page['body'] }}", "can only be printed"),
        (long_result.as_str(), "split the text"),
        ("{% include 'a.html' %}", "recursion"),
        ("{% for a in title %}{{ title }}{% endfor %}", "too many steps"),
        (long_tag.as_str(), "split it"),
        (long_chain.as_str(), "split it"),
        (long_line.as_str(), "at most 60000 bytes"),
        (deep.as_str(), "recursion"),
    ] {
        let result = result_of(source);
        assert!(result.starts_with("a.html, line ") && result.contains(expected), "{expected}: {result}");
    }
}

#[test]
fn calls_use_up_steps_for_what_they_read() {
    let repeated = |call: &str| {
        result_of(&["{% for a in '", &"a".repeat(10_000), "' %}{% set b = ", call, " %}{% endfor %}"].concat())
    };
    assert_eq!(repeated("tiles|first"), "");

    for call in ["tiles|skip(24)", "tiles|contains(1)", &format!("t('{}', a='')", "{a}".repeat(60))] {
        assert!(repeated(call).contains("too many steps"), "{call}");
    }
}

struct Dice(u64);

impl Dice {
    fn below(&mut self, bound: usize) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (self.0 >> 33) as usize % bound
    }

    /// Replaces each `S` by a statement, and each `E` by an expression.
    fn expand(&mut self, pattern: &str, depth: usize) -> String {
        const LEAVES: &str = "a;b;tiles;title;loop;none;0;-1;3;1e308;-9223372036854775808;'茶';[];[1,'a'];{'a':1};\
            170141183460469231731687303715884105728;340282366920938463463374607431768211455";
        const EXPRESSIONS: &str = "E;E;(E - E);(E // E);(E % E);(E / E);(-E);(E == E);(E < E);(E or E);(not E);\
            (E if E else E);(E)[E];(E)[3];(E).title;(E).revindex0;(E is odd);E|upper;E|capitalize;E|first;E|last;E|length;\
            E|take(E);E|skip(E);E|plus(E);E|times(E);E|contains(E);E|first(a=E);[E,E];t(E);t('{n} a|{n} b', n=E);url(E);asset(E)";
        const STATEMENTS: &str = "SS;SSS;{{ E }};\n<p>;{% set a = E %}S;{% set b = E %}S;{% set a, b = E %};\
            {% if E %}S{% else %}S{% endif %};{% for a in E %}S{% endfor %};{% for b in title if E %}S{% endfor %};\
            {% for a in tiles %}S{% else %}S{% endfor %};{% with b = E %}S{% endwith %};{% include 'a.html' %}";

        let mut text = String::new();
        for letter in pattern.chars() {
            let choices = match letter {
                'S' if depth > 0 => STATEMENTS,
                'E' if self.below(depth + 1) > 1 => EXPRESSIONS,
                'E' => LEAVES,
                _ => {
                    text.push(letter);
                    continue;
                }
            };
            let choice = choices.split(';').nth(self.below(choices.split(';').count())).unwrap();
            text.push_str(&self.expand(choice, depth.saturating_sub(1)));
        }
        text
    }
}

/// With `AGORA_LONG=1` it runs for 30 s, and with `fuzz` for an hour.
/// Limit its memory with `ulimit -v 1000000`.
#[test]
fn random_templates_neither_panic_nor_stall() {
    let duration =
        Duration::from_secs(std::env::var("AGORA_LONG").map_or(0, |long| if long == "fuzz" { 3_600 } else { 30 }));
    let started = Instant::now();
    let mut dice = Dice(1);
    let mut rendered = 0;
    for round in (0..u64::MAX).take_while(|round| *round < 200 || started.elapsed() < duration) {
        let usual = DEFAULT_FILES[dice.below(DEFAULT_FILES.len())].1;
        let mut bytes = if round % 8 == 0 { usual.to_owned() } else { dice.expand("<p>S", 5) }.into_bytes();
        let is_damaged = round % 4 == 0;
        for _ in 0..usize::from(is_damaged) * 2 {
            let signs = b"{}%#-'\"\\(.|\n\xff";
            let at = dice.below(bytes.len());
            bytes[at] = signs[dice.below(signs.len())];
        }

        let source = String::from_utf8_lossy(&bytes);
        let began = Instant::now();
        if let Ok(theme) = compile(&[("a.html", &*source)]) {
            let is_refused = is_damaged && theme.check_names(&[]).is_err();
            rendered += u64::from(!is_refused && render(&theme).is_ok());
        }
        assert!(began.elapsed() < Duration::from_secs(10), "{source}");
    }
    assert!(rendered > 20, "only {rendered} templates were valid");
}
