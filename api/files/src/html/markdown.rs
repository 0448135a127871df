//! Markdown from descriptions that other shops keep as HTML.
//!
//! Only the structure and the addresses of links and pictures are read, so scripts, handlers and
//! styles cannot pass.

use agora_domain::markdown::{destination, is_link, literal, to_plain};

use super::reader::{BLOCKS, BOXES, HtmlTag, HtmlToken, read};

/// Maximum number of elements that contain each other. Deeper ones keep only their text.
const DEPTH_MAX: usize = 48;
/// Maximum number of lists and quotes among them.
const INDENTS_MAX: usize = 6;
/// Maximum number of columns or rows that one cell spans.
const SPAN_MAX: usize = 30;
/// Maximum number of cells of a table, with those that spans cover. A larger one becomes paragraphs.
const CELLS_MAX: usize = 5_000;

const SPANS: [&str; 9] = ["strong", "b", "em", "i", "del", "s", "strike", "code", "a"];
/// Elements whose content is at another address.
const EMBEDDED: [&str; 6] = ["img", "iframe", "video", "audio", "source", "embed"];
/// Control characters that stand for the marks of emphasis until a paragraph is complete.
const MARKS: [(char, &str); 3] = [('\u{1}', "*"), ('\u{2}', "~~"), ('\u{3}', "**")];

/// An element, or without a name a text.
#[derive(Default)]
struct HtmlNode {
    name: String,
    attributes: Vec<(String, String)>,
    content: String,
    children: Vec<HtmlNode>,
}

/// Returns `None` if plain text can show all that the HTML has. With `keeps_lines`, its own line
/// breaks are shown, as in WordPress. Pictures keep their addresses.
pub fn markdown_of(html: &str, keeps_lines: bool) -> Option<String> {
    let nodes = parse(html)?;
    Some(MarkdownWriter { keeps_lines }.blocks(&nodes).join("\n\n")).filter(|text| !text.is_empty())
}

/// Returns `None` for HTML without structure.
fn parse(html: &str) -> Option<Vec<HtmlNode>> {
    let mut open = vec![HtmlNode::default()];
    let mut paragraphs = 0;
    let mut has_structure = false;
    read(html, &mut |token| match token {
        HtmlToken::Text(content) => add(&mut open, HtmlNode { content, ..HtmlNode::default() }),
        HtmlToken::End(name) => close(&mut open, &[&name], if name == "table" { &[] } else { &["table"] }),
        HtmlToken::Start(HtmlTag { name, attributes }) => {
            let node = HtmlNode { name, attributes, ..HtmlNode::default() };
            paragraphs += usize::from(node.name == "p");
            has_structure |= node.is(&BLOCKS) || node.is(&SPANS) || node.is(&EMBEDDED);
            begin(&mut open, node);
        }
    });

    close_from(&mut open, 1);
    open.pop().map(|root| root.children).filter(|_| has_structure || paragraphs > 1)
}

/// Opens an element, after closing those that cannot contain it.
fn begin(open: &mut Vec<HtmlNode>, node: HtmlNode) {
    match node.name.as_str() {
        "li" => close(open, &["li"], &["ul", "ol", "table"]),
        "td" | "th" => close(open, &["td", "th"], &["table"]),
        "tr" => close(open, &["tr"], &["table"]),
        "p" | "a" => close(open, &[&node.name], &BLOCKS),
        _ => {}
    }

    let indents = ["ul", "ol", "blockquote"];
    let depth = open.iter().filter(|outer| outer.is(&indents)).count();
    let has_room = open.len() < DEPTH_MAX && !(node.is(&indents) && depth == INDENTS_MAX);
    let is_block = node.is(&BOXES) || node.is(&BLOCKS);
    if node.is(&EMBEDDED) || node.is(&["br", "hr"]) || (is_block && !has_room) {
        add(open, node);
    } else if has_room && (is_block || node.is(&SPANS)) {
        open.push(node);
    }
}

fn add(open: &mut [HtmlNode], node: HtmlNode) {
    if let Some(parent) = open.last_mut() {
        parent.children.push(node);
    }
}

/// Closes the innermost element with one of the `names`, unless one of the `barriers` is open in it.
fn close(open: &mut Vec<HtmlNode>, names: &[&str], barriers: &[&str]) {
    let found = open.iter().rposition(|node| node.is(names) || node.is(barriers));
    if let Some(at) = found.filter(|at| *at > 0 && open[*at].is(names)) {
        close_from(open, at);
    }
}

fn close_from(open: &mut Vec<HtmlNode>, at: usize) {
    while open.len() > at {
        let node = open.pop().unwrap_or_default();
        add(open, node);
    }
}

impl HtmlNode {
    fn is(&self, names: &[&str]) -> bool {
        names.contains(&self.name.as_str())
    }

    fn has(&self, names: &[&str]) -> bool {
        self.is(names) || self.children.iter().any(|child| child.has(names))
    }

    fn attribute(&self, wanted: &str) -> Option<String> {
        let (_, value) = self.attributes.iter().find(|(name, _)| name == wanted)?;
        (!value.is_empty()).then(|| value.clone())
    }

    fn address(&self, attribute: &str) -> Option<String> {
        let address = self.attribute(attribute)?;
        Some(match address.split_at_checked(2) {
            Some(("//", _)) => format!("https:{address}"),
            // The import reports it, and its content would fill the description.
            _ if address.starts_with("data:") => "data:".to_owned(),
            _ => address,
        })
    }

    fn number(&self, attribute: &str) -> usize {
        self.attribute(attribute).and_then(|number| number.parse::<u16>().ok()).map_or(1, usize::from)
    }

    /// Returns the text with its own blanks and line breaks.
    fn text(&self) -> String {
        match self.name.as_str() {
            "" => self.content.replace(|one: char| one.is_control() && !"\n\t".contains(one), ""),
            "br" => "\n".to_owned(),
            _ => self.children.iter().map(Self::text).collect(),
        }
    }
}

struct MarkdownWriter {
    keeps_lines: bool,
}

impl MarkdownWriter {
    fn blocks(&self, nodes: &[HtmlNode]) -> Vec<String> {
        let is_block = |node: &HtmlNode| node.has(&BOXES) || node.has(&BLOCKS);
        let mut blocks = Vec::new();
        for run in nodes.chunk_by(|one, next| !is_block(one) && !is_block(next)) {
            match run {
                [node] if is_block(node) => blocks.extend(self.block(node)),
                _ => blocks.push(paragraphs(&self.spans(run))),
            }
        }
        blocks.retain(|block| !block.is_empty());
        blocks
    }

    fn block(&self, node: &HtmlNode) -> Vec<String> {
        let block = match node.name.as_str() {
            "h1" | "h2" | "h3" | "h4" | "h5" | "h6" => match self.one_line(node) {
                text if text.is_empty() => text,
                text => format!("{} {text}", "#".repeat(node.name[1..].parse().unwrap_or(1))),
            },
            "ul" | "ol" => self.list(node),
            "blockquote" => indented(&self.blocks(&node.children).join("\n\n"), "> ", "> "),
            "hr" => "___".to_owned(),
            "pre" if !node.has(&EMBEDDED) && !node.text().contains("```") => {
                format!("```\n{}\n```", node.text().trim_matches('\n'))
            }
            "table" => return self.table(node),
            _ => return self.blocks(&node.children),
        };
        vec![block]
    }

    fn list(&self, node: &HtmlNode) -> String {
        let mut items: Vec<String> = Vec::new();
        for child in &node.children {
            for (at, block) in self.blocks(std::slice::from_ref(child)).into_iter().enumerate() {
                // Editors put a list into another one without an item around it.
                match items.last_mut().filter(|_| at > 0 || child.is(&["ul", "ol"])) {
                    Some(item) if block.starts_with("- ") || block.starts_with("1. ") => item.extend(["\n", &block]),
                    Some(item) => item.extend(["\n\n", &block]),
                    None => items.push(block),
                }
            }
        }
        let items = items.iter().zip(node.number("start")..).map(|(item, number)| {
            let mark = if node.name == "ol" { format!("{number}. ") } else { "- ".to_owned() };
            indented(item, &mark, &" ".repeat(mark.len()))
        });
        items.collect::<Vec<_>>().join("\n")
    }

    /// The first row becomes the head. A table that only arranges its content becomes paragraphs.
    fn table(&self, node: &HtmlNode) -> Vec<String> {
        if node.children.iter().any(|child| child.has(&["table", "ul", "ol"])) {
            return self.blocks(&node.children);
        }
        let mut blocks = Vec::new();
        let mut rows: Vec<Vec<String>> = Vec::new();
        // For each column, the first row that no cell above reaches into.
        let mut free_from: Vec<usize> = Vec::new();
        let mut cells_above = 0;
        for row in &node.children {
            if row.name != "tr" {
                blocks.extend(self.blocks(std::slice::from_ref(row)));
                continue;
            }
            let mut cells = Vec::new();
            for cell in &row.children {
                let text = self.one_line(cell);
                if text.is_empty() && !cell.is(&["td", "th"]) {
                    continue;
                }
                while free_from.get(cells.len()).is_some_and(|first| *first > rows.len()) {
                    cells.push(String::new());
                }
                let columns = cells.len()..cells.len() + cell.number("colspan").clamp(1, SPAN_MAX);
                if cells_above + columns.end > CELLS_MAX {
                    return self.blocks(&node.children);
                }
                cells.push(text);
                cells.resize(columns.end, String::new());
                free_from.resize(free_from.len().max(columns.end), 0);
                free_from[columns].fill(rows.len() + cell.number("rowspan").min(SPAN_MAX));
            }
            cells_above += cells.len();
            rows.extend((!cells.is_empty()).then_some(cells));
        }
        if free_from.len() < 2 {
            return self.blocks(&node.children);
        }
        rows[0].resize(free_from.len(), String::new());
        rows.insert(1, vec!["---".to_owned(); free_from.len()]);
        blocks.push(rows.iter().map(|cells| format!("| {} |", cells.join(" | "))).collect::<Vec<_>>().join("\n"));
        blocks
    }

    fn one_line(&self, node: &HtmlNode) -> String {
        with_marks(&words(&self.spans(std::slice::from_ref(node))))
    }

    /// Returns lines with [`MARKS`], whose blanks are not yet reduced.
    fn spans(&self, nodes: &[HtmlNode]) -> String {
        let mut text = String::new();
        for node in nodes {
            let inner = self.spans(&node.children);
            let span = match node.name.as_str() {
                "" if self.keeps_lines => literal(&node.text()),
                "" => literal(&node.text().replace('\n', " ")),
                "br" => "\n".to_owned(),
                "em" | "i" => marked(&inner, MARKS[0].0),
                "del" | "s" | "strike" => marked(&inner, MARKS[1].0),
                "strong" | "b" => marked(&inner, MARKS[2].0),
                "code" => match words(&node.text()) {
                    code if code.is_empty() || code.contains(['`', '|']) => inner,
                    code => format!("`{code}`"),
                },
                // A picture may become a link itself.
                "a" => match node.address("href").filter(|address| is_link(address) && !node.has(&EMBEDDED)) {
                    Some(address) if !inner.trim().is_empty() => {
                        around(&inner, |label| format!("[{}]({})", words(label), destination(&address)))
                    }
                    _ => inner,
                },
                "img" => node.address("data-src").or_else(|| node.address("src")).map_or(inner, |address| {
                    let alt = node.attribute("alt").unwrap_or_default().replace(char::is_control, " ");
                    format!("![{}]({})", literal(&alt), destination(&address))
                }),
                _ if node.is(&EMBEDDED) => {
                    let address = node.address("src").filter(|address| is_link(address));
                    address.map_or(inner, |address| format!(" [{}]({}) ", literal(&address), destination(&address)))
                }
                _ => format!("\n{inner}\n"),
            };
            if span.starts_with('[') && text.ends_with('!') {
                text.insert(text.len() - 1, '\\');
            }
            text.push_str(&span);
        }
        text
    }
}

fn words(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Changes a text without the blanks at its ends, which stay outside.
fn around(text: &str, change: impl FnOnce(&str) -> String) -> String {
    let inner = text.trim();
    if inner.is_empty() { text.to_owned() } else { text.replacen(inner, &change(inner), 1) }
}

fn marked(text: &str, mark: char) -> String {
    let text = text.replace(mark, "");
    let lines = text.split('\n').map(|line| around(line, |inner| format!("{mark}{inner}{mark}")));
    lines.collect::<Vec<_>>().join("\n")
}

/// Writes the marks of emphasis, except the kinds that buyers would see as asterisks or tildes.
fn with_marks(line: &str) -> String {
    let written = |omitted: usize| {
        MARKS.iter().enumerate().fold(line.to_owned(), |line, (at, (mark, text))| {
            line.replace(&format!("{mark}{mark}"), "").replace(*mark, if at < omitted { "" } else { text })
        })
    };
    let bare = written(MARKS.len());
    let is_faithful = |text: &String| *text == bare || to_plain(&format!("a {text}")) == to_plain(&format!("a {bare}"));
    (0..MARKS.len()).map(written).find(is_faithful).unwrap_or_else(|| bare.clone())
}

/// An empty line begins a paragraph. Escapes what would begin a list, a quote or a heading.
fn paragraphs(spans: &str) -> String {
    let mut text = String::new();
    for line in spans.split('\n') {
        let mut line = with_marks(&words(line));
        let digits = line.bytes().take_while(u8::is_ascii_digit).count();
        let rest = &line[digits..];
        let is_number =
            digits > 0 && rest.starts_with(['.', ')']) && rest[1..].chars().next().is_none_or(|one| one == ' ');
        if is_number || line.starts_with(['-', '+', '=', '>', ':']) {
            line.insert(digits, '\\');
        }
        if !line.is_empty() || !text.ends_with("\n\n") {
            text.extend([line.as_str(), "\n"]);
        }
    }
    text.trim().to_owned()
}

fn indented(text: &str, first: &str, others: &str) -> String {
    let lines = text.lines().enumerate().map(|(at, line)| format!("{}{line}", if at == 0 { first } else { others }));
    lines.map(|line| line.trim_end().to_owned()).collect::<Vec<_>>().join("\n")
}

#[cfg(test)]
mod tests {
    use agora_domain::markdown::{check, to_html};

    use super::*;

    #[test]
    fn structure_is_kept_and_survives_a_round_trip() {
        for (html, markdown) in [
            (
                "<H3>Care</H3><p>Wash<b> cold</b>,<br>\n <i>never</i> hot<p>Dry",
                "### Care\n\nWash **cold**,\n*never* hot\n\nDry",
            ),
            ("<details><summary>Care</summary><b>Wash</b></details>Dry", "Care\n\n**Wash**\n\nDry"),
            ("<ol start=9><li>a<ul><li>b<li><p>c</ul><li>d</ol>", "9. a\n   - b\n   - c\n10. d"),
            ("<b>a</b><strong><b>b</b></strong> <i>c,</i>d <b>注意：</b>冷", "**ab** c,d **注意：**冷"),
            ("New!<a title='a>b' href=\"//b.example/a (1)\">see</a>", "New\\![see](https://b.example/a%20\\(1\\))"),
            ("<blockquote><p>a<p>b</blockquote><hr><pre>1\n 2</pre>", "> a\n>\n> b\n\n___\n\n```\n1\n 2\n```"),
            ("<p>1. 2*3*4 [a](b) &lt;b&gt;<p>- 5.5 &amp;lt;", "1\\. 2\\*3\\*4 \\[a\\](b) \\<b>\n\n\\- 5.5 \\&lt;"),
            (
                "<table><tr><th rowspan=2>a|b<th colspan=2>c<tr><td>1<td><p>2<p>3</table>",
                "| a\\|b | c |  |\n| --- | --- | --- |\n|  | 1 | 2 3 |",
            ),
        ] {
            assert_eq!(markdown_of(html, false).as_deref(), Some(markdown), "{html}");
            let shown = to_html(markdown);
            assert_eq!(markdown_of(&shown, false).map(|again| to_html(&again)), Some(shown));
        }
        assert_eq!(markdown_of("<div><p>a<br>2 < 3</p></div>", false), None);
    }

    #[test]
    fn spans_do_not_multiply_the_size_of_a_table() {
        let html = format!("<table><tr>{}{}", "<td colspan=30 rowspan=30>a".repeat(100), "<tr><td>b".repeat(29));
        assert_eq!(markdown_of(&html, false).unwrap(), format!("{}{}b", "a\n\n".repeat(100), "b\n\n".repeat(28)));
    }

    #[test]
    fn scripts_and_handlers_go_and_no_html_gives_a_rejected_text() {
        let html = "<b onclick=\"a()\">a</b><script>'<p>'</script><!-- <p> --><a href=' javascript:a()'>b</a>\
            <img onerror=a() src=data:image/png;base64,AAAA alt=c><iframe src=https://b.example/v></iframe>";
        assert_eq!(markdown_of(html, false).unwrap(), "**a**b![c](data:) [https://b.example/v](https://b.example/v)");
        for html in ["<ul><li><blockquote><b>a".repeat(200), "<b>é</></b><a href=\"é".to_owned(), "<b>a<".to_owned()]
        {
            assert_eq!(check(&markdown_of(&html, false).unwrap()), Ok(()), "{html}");
        }
    }
}
