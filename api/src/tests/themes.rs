//! Themes: drafts, previews, publishing, and what templates can see.

use std::collections::BTreeSet;

use super::{
    console::load,
    storefront::{open, product},
    *,
};

const THEMES: &str = "/api/v2/themes";

async fn set_console(bench: &Bench, url: Option<&str>) {
    let request = ask(Method::PUT, "/api/v2/config/console").header("if-match", "*");
    bench.write(request.json(&json!({"console_url": url}))).await.expect(200);
}

async fn shop() -> Bench {
    let bench = Bench::start().await;
    change(&bench, "/api/v2/settings", json!({"public_url": "https://shop.example"})).await.expect(200);
    set_console(&bench, Some("https://admin.example")).await;
    product(&bench, "Cup", &[(990, 5)], json!({})).await;
    bench
}

/// Returns the path of a new theme.
async fn create(bench: &Bench, files: Value) -> String {
    format!("{THEMES}/{}", text(&bench.write(post(THEMES, json!({"files": files}))).await.expect(201)["id"]))
}

async fn change(bench: &Bench, path: &str, body: Value) -> Got {
    bench.write(ask(Method::PATCH, path).header("if-match", "*").json(&body)).await
}

async fn step(bench: &Bench, theme: &str, name: &str) -> Got {
    bench.write(post(&format!("{theme}/{name}"), json!({}))).await
}

fn html(got: &Got) -> String {
    String::from_utf8_lossy(&got.body).into_owned()
}

#[track_caller]
fn shows(got: &Got, part: &str) {
    assert!(html(got).contains(part), "{part} is missing in {}", html(got));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_published_theme_is_shown_at_once_and_cannot_be_damaged() {
    let bench = shop().await;
    let usual = html(&open(&bench, "/").await);
    // Shopify/slate#718: a theme without some files could not be shown.
    let first = create(&bench, json!({"tile.html": "First {{ tile.title }}"})).await;
    assert_eq!(html(&open(&bench, "/").await), usual);

    // VirtoCommerce/vc-platform#77: a cache kept the former theme.
    step(&bench, &first, "publish").await.expect(200);
    shows(&open(&bench, "/").await, "First Cup");

    // Shopify/shopify-cli#2443: a push erased the live theme.
    let removal = ask(Method::DELETE, &first).header("if-match", "*");
    change(&bench, &first, json!({"files": {"tile.html": null}})).await.problem(409, "INVALID_TRANSITION");
    bench.write(removal.clone()).await.problem(409, "IN_USE");

    let copy = post(&format!("{first}/copy"), json!({"files": {"tile.html": "Second"}})).key("the-copy-of-a-theme");
    let id = text(&bench.send(copy.clone()).await.expect(201)["id"]);
    assert_eq!(bench.send(copy).await.expect(201)["id"], id);
    let second = format!("{THEMES}/{id}");
    for (theme, part) in [(&second, "Second"), (&first, "First Cup")] {
        step(&bench, theme, "publish").await.expect(200);
        shows(&open(&bench, "/").await, part);
    }
    bench.write(patch(&second, 1, json!({"name": "Late"}))).await.problem(412, "VERSION_MISMATCH");

    step(&bench, &second, "unpublish").await.problem(409, "INVALID_TRANSITION");
    step(&bench, &first, "unpublish").await.expect(200);
    assert_eq!(html(&open(&bench, "/").await), usual);
    bench.write(removal).await.expect(200);
}

/// Shopify/cli#3466: the preview showed the published theme. Shopify/themekit#498: it was one version behind.
#[tokio::test(flavor = "multi_thread")]
async fn only_the_holder_of_a_link_sees_the_latest_draft() {
    let bench = shop().await;
    let theme = create(&bench, json!({})).await;
    let url = text(&step(&bench, &theme, "preview").await.expect(200)["url"]);
    let entered = open(&bench, url.strip_prefix("https://shop.example").unwrap()).await;
    assert_eq!((entered.status, entered.header("location")), (303, Some("/")));
    let cookie = entered.header("set-cookie").unwrap().split(';').next().unwrap();

    for words in ["Draft one", "Draft two"] {
        change(&bench, &theme, json!({"files": {"tile.html": words}})).await.expect(200);
        let got = load(&bench, Method::GET, "/", &[("cookie", cookie)]).await;
        shows(&got, words);
        assert_eq!(got.header("cache-control"), Some("private, no-store"));
    }
    let forged = format!("{cookie}A");
    assert!(!html(&load(&bench, Method::GET, "/", &[("cookie", forged.as_str())]).await).contains("Draft"));
    assert!(open(&bench, "/?theme_preview=end").await.header("set-cookie").unwrap().contains("Max-Age=0"));
}

/// Shopify/cli#5378: an upload damaged a font. SallaApp/Salla-CLI#120: a theme's style sheet was missing.
#[tokio::test(flavor = "multi_thread")]
async fn assets_are_served_unchanged_while_their_theme_exists_and_the_console_has_its_own_host() {
    let bench = shop().await;
    let theme =
        create(&bench, json!({"assets/theme.css": "a{}", "assets/theme.js": "", "assets/a.woff2": "AP+A"})).await;
    step(&bench, &theme, "publish").await.expect(200);
    let home = html(&open(&bench, "/").await);
    let sheet = home.split('"').find(|part| part.ends_with("/theme.css")).unwrap();
    assert_eq!(html(&open(&bench, sheet).await), "a{}");
    let font = open(&bench, &sheet.replace("theme.css", "a.woff2")).await;
    assert_eq!((font.header("content-type"), font.body.to_vec()), (Some("font/woff2"), vec![0, 255, 128]));
    let checkout = html(&open(&bench, "/checkout").await);
    assert!(home.contains("theme.js") && checkout.contains(sheet) && !checkout.contains("theme.js"));

    set_console(&bench, None).await;
    assert_eq!(open(&bench, sheet).await.status, 404);
    assert!(!html(&open(&bench, "/").await).contains("/assets/themes/"));
    for name in ["publish", "preview"] {
        step(&bench, &theme, name).await.problem(409, "INVALID_TRANSITION");
    }

    // A page that is still open may need the files of the previous theme.
    set_console(&bench, Some("https://admin.example")).await;
    step(&bench, &theme, "unpublish").await.expect(200);
    assert_eq!(open(&bench, sheet).await.status, 200);
    bench.write(ask(Method::DELETE, &theme).header("if-match", "*")).await.expect(200);
    assert_eq!(open(&bench, sheet).await.status, 404);
}

/// Shopify/slate#1002: a wrong template was accepted without a message.
#[tokio::test(flavor = "multi_thread")]
async fn a_wrong_file_is_refused_with_the_whole_change() {
    let bench = shop().await;
    let theme = create(&bench, json!({})).await;
    for (path, content, advice) in [
        ("tile.html", "<a>\n{{ tile.titl }}", "tile.html, line 2, column 9: unknown member `titl`"),
        ("tile.html", "{{ tile }}", "cannot be printed"),
        ("tile.html", "{{ asset('a.png') }}", "no such file"),
        ("footer.html", "", "{{ small_print }}"),
        ("product.html", "{{ safety }}", "{{ add_to_cart }}"),
        ("../a.html", "", "use letters"),
        ("assets/a.png", "?", "base64"),
        ("theme.json", "{\n\"setings\": []}", "line 2"),
        ("theme.json", r#"{"sections": {"a": {"label": "A"}}}"#, "sections/a.html"),
        ("theme.json", r#"{"settings": [{"key": "a", "type": "text", "label": "A", "max": 2001}]}"#, "2000 characters"),
    ] {
        let got = change(&bench, &theme, json!({"files": {"good.html": "", path: content}})).await;
        got.expect(400);
        shows(&got, advice);
    }

    let files = format!("{theme}/files");
    let defaults = bench.send(get(&files)).await.expect(200)["default_files"].clone();
    change(&bench, &theme, json!({"files": defaults})).await.expect(200);
    assert_eq!(bench.send(get(&files)).await.expect(200)["files"], json!({}));
}

/// VirtoCommerce/vc-storefront#85: the page with a template's error was cached.
#[tokio::test(flavor = "multi_thread")]
async fn a_page_on_which_the_theme_fails_has_the_default_theme() {
    let bench = shop().await;
    let files =
        json!({"header.html": "Own header", "search.html": "{% if title|contains('cup') %}{{ list }}{% endif %}"});
    step(&bench, &create(&bench, files).await, "publish").await.expect(200);

    let failed = open(&bench, "/search?q=cup").await;
    assert_eq!((failed.status, failed.header("cache-control")), (200, Some("private, no-store")));
    shows(&failed, "class=\"store-head\"");
    shows(&failed, ">Cup<");
    shows(&open(&bench, "/").await, "Own header");
    shows(&bench.send(get("/metrics")).await, "\nagora_theme_failures_total 1");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_merchant_changes_settings_and_sections_of_the_published_theme() {
    let bench = shop().await;
    let manifest = json!({
        "settings": [{"key": "loud", "type": "boolean", "label": "Loud", "default": true}],
        "sections": {"note": {"label": "Note", "settings": [{"key": "words", "type": "text", "label": "Words"}]}},
        "texts": {"zh-CN": {"<Hi>": "你好"}},
    });
    let note =
        "[{{ t(section.settings.words) }}{{ '!' if settings.loud }} {{ t('{n} left', n=2) }} {{ url('/a?b#c') }}]";
    let theme = create(&bench, json!({"theme.json": manifest.to_string(), "sections/note.html": note})).await;
    step(&bench, &theme, "publish").await.expect(200);

    let sections = |words: Value| json!({"sections": [{"template": "note", "settings": {"words": words}}]});
    change(&bench, &theme, sections(json!("<Hi>"))).await.expect(200);
    shows(&open(&bench, "/?lang=en").await, "[&lt;Hi&gt;! 2 left /a?b&amp;lang=en#c]");
    change(&bench, &theme, json!({"settings": {"loud": false}})).await.expect(200);
    shows(&open(&bench, "/?lang=zh").await, "[你好 ");

    for (body, pointer) in [
        (sections(json!([7])), "/sections/0/settings/words"),
        (json!({"sections": [{"template": "other"}]}), "/sections/0/template"),
        (json!({"settings": {"other": 1}}), "/settings/other"),
    ] {
        assert_eq!(change(&bench, &theme, body).await.expect(400)["errors"][0]["pointer"], pointer);
    }
}

/// VirtoCommerce/vc-platform#440: a theme broke with an upgrade.
#[tokio::test(flavor = "multi_thread")]
async fn templates_see_the_recorded_members_and_no_field_of_staff() {
    let bench = shop().await;
    for (key, access) in [("origin", "PUBLIC"), ("supplier", "STAFF")] {
        let field = json!({"on": "product", "key": key, "type": "text", "label": key, "access": access});
        bench.write(post("/api/v2/fields", field)).await.expect(201);
    }
    let more = json!({"media": [{"hash": "ab".repeat(32)}], "fields": {"origin": "Hills", "supplier": "Secret"}});
    product(&bench, "Tea", &[(1, 1), (2, 2)], more).await;
    let category = bench.write(post("/api/v2/categories", json!({"name": "A", "status": "ACTIVE"}))).await.expect(201);
    let category = format!("/c/a-{}", &text(&category["id"])[4..]);

    let objects = "shop=shop product=product variant=variant slide=product.slides[0] option=product.options[0] \
        choice=product.options[0].choices[0] property=product.properties[0] picture=product.picture \
        list=list category=category tile=tiles[0] link=categories[0]";
    let objects = Vec::from_iter(objects.split(' ').filter_map(|pair| pair.split_once('=')));
    let mut source =
        "{{ add_to_cart }}{{ safety }}{{ terms }}({{ product.fields.origin }}{{ product.fields['supplier'] }})"
            .to_owned();
    for (name, value) in &objects {
        source += &["{% for key in ", *value, " %}§", *name, ".{{ key }}§{% endfor %}"].concat();
    }
    let theme = create(&bench, json!({"product.html": source, "list.html": source, "home.html": source})).await;
    step(&bench, &theme, "publish").await.expect(200);

    let mut pages = String::new();
    for path in ["/", "/p/tea", category.as_str()] {
        pages += &html(&open(&bench, path).await);
    }
    assert!(pages.contains("(Hills)") && !pages.contains("Secret"), "{pages}");
    let variables = text(&bench.send(get(&format!("{theme}/files"))).await.expect(200)["variables"]);
    let names = variables.lines().filter_map(|line| line.split(' ').next());
    let recorded = names.filter(|name| objects.iter().any(|(object, _)| name.starts_with(&format!("{object}."))));
    assert_eq!(BTreeSet::from_iter(pages.split('§').skip(1).step_by(2)), BTreeSet::from_iter(recorded));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_large_theme_is_published_and_its_files_are_in_no_list_or_event() {
    let bench = shop().await;
    let theme = create(&bench, json!({"assets/theme.css": "z".repeat(2_000_000)})).await;
    step(&bench, &theme, "publish").await.expect(200);
    shows(&open(&bench, "/").await, "/theme.css");
    for path in [THEMES, "/api/v2/events?type=shop.theme.changed"] {
        let listed = bench.send(get(path)).await.expect(200).to_string();
        assert!(listed.contains("thm_") && listed.len() < 10_000, "{path}");
    }

    let more = json!({"files": {"assets/more.css": "z".repeat(100_000)}});
    bench.write(post(&format!("{theme}/copy"), more)).await.problem(409, "LIMIT_EXCEEDED");
}

#[tokio::test(flavor = "multi_thread")]
async fn themes_wait_for_the_end_of_the_upgrade() {
    let bench = Bench::at_level(agora_domain::AUDIT_LEVEL).await;
    bench.write(post(THEMES, json!({}))).await.problem(503, "UPGRADING");
}
