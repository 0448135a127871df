//! Plots of one run: the latency distribution, and throughput and latency over time. A run with
//! periods
//! also gets memory and disk.
//!
//! The output is a single SVG without external resources, which follows the light or dark theme of
//! the reader, or an HTML page with the same plot and the figures.

use std::{fmt::Write, fs, path::Path};

use agora_client::table;
use anyhow::{Context, ensure};

use crate::{
    recorder::Point,
    report::{PeriodFigures, Report},
};

const WIDTH: f64 = 880.0;
/// Charts reach from `LEFT` to `RIGHT`.
const LEFT: f64 = 70.0;
const RIGHT: f64 = 850.0;
const CHART_HEIGHT: f64 = 190.0;
/// Upper edges of the charts.
const TOPS: [f64; 5] = [110.0, 370.0, 630.0, 890.0, 1150.0];
/// Space below the last chart.
const MARGIN: f64 = 40.0;
/// Approximate number of horizontal lines in a chart.
const GRID_LINES: f64 = 4.0;

const STYLE: &str = "\
svg{--ink:#1c2024;--soft:#60646c;--grid:#e3e5e8;--ground:#fff;--one:#0b68cb;--two:#c2410c;background:var(--ground);\
font:13px system-ui,sans-serif}\
@media(prefers-color-scheme:dark){svg{--ink:#edeef0;--soft:#a0a4ab;--grid:#33373d;--ground:#16181b;--one:#6cb2ff;--two:#ff9a5c}}\
text{fill:var(--ink)}.soft{fill:var(--soft)}.grid{stroke:var(--grid);stroke-width:1}.head{font-weight:600}\
.name{font-weight:600}.one{stroke:var(--one)}.two{stroke:var(--two)}.line{fill:none;stroke-width:2;stroke-linejoin:round}\
.t1{fill:var(--one);font-weight:600}.t2{fill:var(--two);font-weight:600}";

/// Returns an error unless the file name ends in `.svg` or `.html`.
pub fn check(path: &Path) -> anyhow::Result<()> {
    let kind = path.extension().and_then(|kind| kind.to_str());
    ensure!(matches!(kind, Some("svg" | "html")), "--plot {}: give a name that ends in .svg or .html", path.display());
    Ok(())
}

/// Writes an HTML page if the file name ends in `.html`, otherwise an SVG.
pub fn write(path: &Path, report: &Report) -> anyhow::Result<()> {
    let is_page = path.extension().is_some_and(|kind| kind == "html");
    let text = if is_page { html(report) } else { svg(report) };
    fs::write(path, text).with_context(|| format!("cannot write {}", path.display()))
}

/// Escapes text for use between tags and in quoted attributes.
fn escape(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for letter in text.chars() {
        match letter {
            '&' => out.push_str("&amp;"),
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            '"' => out.push_str("&quot;"),
            other => out.push(other),
        }
    }
    out
}

/// Returns a round step that divides `max` into a few parts.
fn step(max: f64) -> f64 {
    let rough = (max / GRID_LINES).max(1e-9);
    let power = 10_f64.powf(rough.log10().floor());
    let times = [1.0, 2.0, 2.5, 5.0, 10.0].into_iter().find(|times| times * power >= rough).unwrap_or(10.0);
    times * power
}

/// Formats a number on an axis with the precision of its step.
fn tick(value: f64, step: f64) -> String {
    if step >= 1.0 && (step * 10.0) % 10.0 == 0.0 {
        return table::grouped(value.round() as u64);
    }
    let digits = (-step.log10()).ceil().clamp(1.0, 4.0) as usize;
    format!("{value:.digits$}")
}

/// Position and scale of one chart.
struct Chart {
    top: f64,
    x_max: f64,
    y_max: f64,
}

impl Chart {
    /// Draws the name, the grid and the values of the vertical axis.
    fn new(out: &mut String, top: f64, name: &str, x_max: f64, y_max: f64) -> Chart {
        let step = step(y_max.max(1e-6));
        let y_max = (y_max / step).ceil().max(1.0) * step;
        let chart = Chart { top, x_max: x_max.max(1e-9), y_max };
        let _ = write!(out, "<text class=\"name\" x=\"{LEFT}\" y=\"{:.1}\">{}</text>", top - 14.0, escape(name));
        let mut value = 0.0;
        while value <= y_max + step / 2.0 {
            let y = chart.y(value);
            let _ = write!(
                out,
                "<line class=\"grid\" x1=\"{LEFT}\" y1=\"{y:.1}\" x2=\"{RIGHT}\" y2=\"{y:.1}\"/>\
                 <text class=\"soft\" text-anchor=\"end\" x=\"{:.1}\" y=\"{:.1}\">{}</text>",
                LEFT - 8.0,
                y + 4.0,
                tick(value, step)
            );
            value += step;
        }
        chart
    }

    fn x(&self, value: f64) -> f64 {
        LEFT + (RIGHT - LEFT) * (value / self.x_max).clamp(0.0, 1.0)
    }

    fn y(&self, value: f64) -> f64 {
        self.top + CHART_HEIGHT * (1.0 - (value / self.y_max).clamp(0.0, 1.0))
    }

    /// Writes a label below the chart.
    fn below(&self, out: &mut String, x: f64, text: &str) {
        let (x, y) = (self.x(x), self.top + CHART_HEIGHT + 18.0);
        let _ = write!(out, "<text class=\"soft\" text-anchor=\"middle\" x=\"{x:.1}\" y=\"{y:.1}\">{text}</text>");
    }

    /// Draws a line through the points. A missing point interrupts it.
    fn line(&self, out: &mut String, class: &str, points: impl Iterator<Item = (f64, Option<f64>)>) {
        let mut path = String::new();
        let mut down = false;
        for (x, y) in points {
            if let Some(y) = y {
                let _ = write!(path, "{}{:.1} {:.1}", if down { 'L' } else { 'M' }, self.x(x), self.y(y));
            }
            down = y.is_some();
        }
        if !path.is_empty() {
            let _ = write!(out, "<path class=\"line {class}\" d=\"{path}\"/>");
        }
    }

    /// Writes the values of a time axis, in the largest unit that fits into it five times.
    fn times(&self, out: &mut String) {
        let mut units = [("d", 86_400.0), ("h", 3_600.0), ("min", 60.0)].into_iter();
        let (unit, unit_s) = units.find(|(_, unit_s)| self.x_max >= 5.0 * unit_s).unwrap_or(("s", 1.0));
        let end = self.x_max / unit_s;
        let step = step(end * GRID_LINES / 8.0);
        let mut at = 0.0;
        while at <= end + step / 1e3 {
            self.below(out, at * unit_s, &format!("{} {unit}", tick(at, step)));
            at += step;
        }
    }
}

/// Returns the plot as an SVG.
pub fn svg(report: &Report) -> String {
    let height = TOPS[if report.periods.is_empty() { 2 } else { 4 }] + CHART_HEIGHT + MARGIN;
    let mut out = String::new();
    let _ = write!(
        out,
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {WIDTH} {height}\" width=\"{WIDTH}\" height=\"{height}\" \
         role=\"img\"><title>{}</title><style>{STYLE}</style>",
        escape(&report.title)
    );
    let ms = |value: Option<f64>| value.map_or_else(|| "–".to_owned(), |value| format!("{value:.2} ms"));
    let latency = &report.latency;
    let line = format!(
        "{} {}s/s · p50 {} · p99 {} · p99.9 {} · longest {} · {} errors",
        table::grouped(report.per_second.round() as u64),
        report.unit,
        ms(latency.p50_ms),
        ms(latency.p99_ms),
        ms(latency.p999_ms),
        ms(latency.max_ms),
        report.errors
    );
    // A letter is about 0.6 times as wide as it is high.
    let title_px = ((RIGHT - LEFT) / 0.6 / report.title.chars().count() as f64).min(17.0);
    let _ = write!(
        out,
        "<text class=\"head\" font-size=\"{title_px:.1}\" x=\"{LEFT}\" y=\"34\">{}</text><text class=\"soft\" x=\"{LEFT}\" y=\"58\">{}</text>",
        escape(&report.title),
        escape(&line)
    );
    distribution(&mut out, report);
    over_time(&mut out, report);
    let memory = |period: &PeriodFigures| period.memory_bytes.map(|bytes| bytes as f64);
    sizes(&mut out, TOPS[3], "memory of the largest node, MiB", report, memory);
    sizes(&mut out, TOPS[4], "rows on the disk of a node, MiB", report, |period| period.row_disk_bytes);
    out.push_str("</svg>\n");
    out
}

/// Draws the latency per percentile. Each step to the right leaves out 90 % of the remaining
/// requests.
fn distribution(out: &mut String, report: &Report) {
    let nines = |share: f64| -(1.0 - share).max(1e-12).log10();
    let x_max = report.curve.last().map_or(2.0, |(share, _)| nines(*share)).max(2.0);
    let y_max = report.curve.iter().map(|(_, ms)| *ms).fold(0.0, f64::max);
    let chart = Chart::new(out, TOPS[0], "latency by percentile, ms", x_max, y_max);
    for (share, name) in [
        (0.0, "0 %"),
        (0.5, "50 %"),
        (0.9, "90 %"),
        (0.99, "99 %"),
        (0.999, "99.9 %"),
        (0.9999, "99.99 %"),
        (0.99999, "99.999 %"),
    ] {
        if nines(share) <= x_max + 1e-9 {
            chart.below(out, nines(share), name);
        }
    }
    chart.line(out, "one", report.curve.iter().map(|(share, ms)| (nines(*share), Some(*ms))));
}

fn over_time(out: &mut String, report: &Report) {
    let points: &[Point] = &report.points;
    let x_max = points.last().map_or(1.0, |point| point.at_s);
    let highest = |of: &dyn Fn(&Point) -> f64| points.iter().map(of).fold(0.0, f64::max);
    let name = format!("{}s per second", report.unit);
    let chart = Chart::new(out, TOPS[1], &name, x_max, highest(&|point| point.per_second));
    chart.times(out);
    chart.line(out, "one", points.iter().map(|point| (point.at_s, Some(point.per_second))));
    let y_max = highest(&|point| point.p99_ms.unwrap_or(0.0));
    let chart = Chart::new(out, TOPS[2], "latency over time, ms", x_max, y_max);
    chart.times(out);
    chart.line(out, "two", points.iter().map(|point| (point.at_s, point.p99_ms)));
    chart.line(out, "one", points.iter().map(|point| (point.at_s, point.p50_ms)));
    let y = TOPS[2] - 14.0;
    let _ = write!(
        out,
        "<text class=\"t2\" text-anchor=\"end\" x=\"{:.1}\" y=\"{y:.1}\">p99</text>\
         <text class=\"t1\" text-anchor=\"end\" x=\"{RIGHT}\" y=\"{y:.1}\">p50</text>",
        RIGHT - 36.0
    );
}

/// Draws a number of bytes for each period.
fn sizes(out: &mut String, top: f64, name: &str, report: &Report, bytes: fn(&PeriodFigures) -> Option<f64>) {
    let Some(last) = report.periods.last() else { return };
    let mebibytes = |period: &PeriodFigures| bytes(period).map(|bytes| bytes / f64::from(1 << 20));
    let y_max = report.periods.iter().filter_map(mebibytes).fold(0.0, f64::max);
    let chart = Chart::new(out, top, name, last.until_s, y_max);
    chart.times(out);
    chart.line(out, "one", report.periods.iter().map(|period| (period.until_s, mebibytes(period))));
}

/// Returns an HTML page with the plot and the printed figures.
pub fn html(report: &Report) -> String {
    let title = escape(&report.title);
    format!(
        "<!doctype html>\n<html lang=\"en\"><head><meta charset=\"utf-8\"/><title>{title}</title><style>\
         :root{{color-scheme:light dark}}body{{max-width:900px;margin:2em auto;padding:0 1em;\
         background:#fff;color:#1c2024}}\
         @media(prefers-color-scheme:dark){{body{{background:#16181b;color:#edeef0}}}}\
         svg{{max-width:100%;height:auto}}pre{{font:13px ui-monospace,monospace;overflow-x:auto}}\
         </style></head><body>\n{}<pre>{}</pre>\n</body></html>\n",
        svg(report),
        escape(&report.text())
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::report::tests::report;

    /// Checks that tags are closed in order, attributes are quoted, and entities are known.
    #[track_caller]
    fn check_markup(text: &str) {
        let mut open: Vec<&str> = Vec::new();
        let mut rest = text;
        while let Some(start) = rest.find('<') {
            check_text(&rest[..start], open.last().copied());
            let end = rest[start..].find('>').expect("a tag that ends") + start;
            let tag = &rest[start + 1..end];
            rest = &rest[end + 1..];
            if tag.starts_with('!') {
                continue;
            }
            if let Some(name) = tag.strip_prefix('/') {
                assert_eq!(open.pop(), Some(name), "closed in the wrong order");
                continue;
            }
            assert_eq!(tag.matches('"').count() % 2, 0, "quotes in <{tag}>");
            assert!(!tag.contains("NaN") && !tag.contains("inf"), "<{tag}>");
            if !tag.ends_with('/') {
                open.push(tag.split_whitespace().next().expect("a name"));
            }
        }
        assert!(open.is_empty(), "not closed: {open:?}");
    }

    #[track_caller]
    fn check_text(text: &str, tag: Option<&str>) {
        if tag == Some("style") {
            assert_eq!(text.matches('{').count(), text.matches('}').count());
            return;
        }
        for after in text.split('&').skip(1) {
            assert!(["amp;", "lt;", "gt;", "quot;"].iter().any(|known| after.starts_with(known)), "{after}");
        }
    }

    #[test]
    fn the_plot_is_well_formed_and_self_contained() {
        let mut report = report();
        report.title = "agora <bench> & \"more\"".to_owned();
        for text in [svg(&report), html(&report)] {
            check_markup(&text);
            assert!(text.contains("agora &lt;bench&gt; &amp; &quot;more&quot;"));
            assert!(text.contains("prefers-color-scheme:dark"));
            assert_eq!(text.matches("class=\"line ").count(), 4, "a distribution, a throughput, two latencies");
            for outside in ["href", "src=", "url(", "@import", "<script"] {
                assert!(!text.contains(outside), "{outside}");
            }
        }
        assert!(html(&report).contains("orders per second"));
    }

    #[test]
    fn a_run_without_requests_has_an_empty_plot() {
        let mut report = report();
        report.points.clear();
        report.curve.clear();
        report.latency = crate::report::Quantiles::default();
        check_markup(&svg(&report));
    }

    #[test]
    fn axis_steps_are_round_numbers() {
        for (max, expected) in [(1.0, 0.25), (9.0, 2.5), (37.0, 10.0), (12_000.0, 5_000.0), (0.004, 0.001)] {
            let step = step(max);
            assert!((step - expected).abs() < expected / 1e6, "{max}: {step}");
        }
        assert_eq!(tick(5_000.0, 5_000.0), "5 000");
        assert_eq!(tick(2.5, 2.5), "2.5");
        assert_eq!(tick(0.25, 0.25), "0.2");
    }

    #[test]
    fn only_svg_and_html_files_are_written() {
        assert!(check(Path::new("a.svg")).is_ok() && check(Path::new("b/a.html")).is_ok());
        assert!(check(Path::new("a.png")).is_err() && check(Path::new("svg")).is_err());
    }
}
