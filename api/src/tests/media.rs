//! Pictures: uploads, what browsers receive, and copies on other nodes.

use std::{collections::BTreeMap, io, time::Duration};

use agora_raft::{BoxFuture, Net, NetListener, NetStream};
use image::ImageFormat;
use parking_lot::Mutex;
use tokio::{net::TcpListener, time::Instant};

use super::*;
use crate::{
    MediaConfig, MediaDirectory,
    tests::samples::{encoded, gif_with_large_part, png_of_size, turned, two_colours},
};

const FILES: &str = "/api/v2/files";

fn upload(name: &str, picture: &[u8]) -> Ask {
    let name: String = name.bytes().map(|byte| format!("%{byte:02x}")).collect();
    ask(Method::POST, &format!("{FILES}?name={name}")).bytes(picture)
}

/// Requests a picture as a browser does.
async fn view(bench: &Bench, method: Method, path: &str, headers: &[(&str, &str)]) -> Got {
    let mut request = Request::builder().method(method).uri(path);
    for (name, value) in headers {
        request = request.header(*name, *value);
    }
    let response = bench.router.clone().oneshot(request.body(Body::empty()).unwrap()).await.unwrap();
    let (parts, body) = response.into_parts();
    let body = body.collect().await.unwrap().to_bytes();
    Got { status: parts.status.as_u16(), headers: parts.headers, body }
}

async fn see(bench: &Bench, path: &str) -> Got {
    view(bench, Method::GET, path, &[]).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_picture_is_uploaded_once_and_served_in_all_sizes() {
    let bench = Bench::start().await;
    let picture = turned(&two_colours(800, 600));
    let created = bench.write(upload("tea.png", &picture).header("content-type", "image/png")).await;
    let file = created.expect(201);
    let hash = blake3::hash(&picture).to_hex().to_string();
    assert_eq!(
        (&file["hash"], &file["name"], &file["media_type"]),
        (&json!(hash), &json!("tea.png"), &json!("image/jpeg"))
    );
    assert_eq!((&file["width"], &file["height"], &file["bytes"]), (&json!(600), &json!(800), &json!(picture.len())));
    let again = bench.write(upload("another name", &picture)).await.expect(201);
    assert_eq!((&again["id"], &again["name"]), (&file["id"], &json!("tea.png")));
    let path = format!("{FILES}/{}", text(&file["id"]));
    assert_eq!(created.header("location"), Some(path.as_str()));
    assert_eq!(bench.send(get(&path)).await.expect(200), file);
    let listed = bench.send(get(FILES).header("consistency", "leader")).await.expect(200);
    assert_eq!(listed["data"], json!([file]));

    let media = format!("/media/{hash}");
    let shown = see(&bench, &media).await;
    assert_eq!((shown.status, &shown.body[..]), (200, &picture[..]));
    for (name, value) in [
        ("content-type", "image/jpeg"),
        ("cache-control", "public, max-age=31536000, immutable"),
        ("x-content-type-options", "nosniff"),
        ("content-security-policy", "default-src 'none'"),
        ("content-length", &picture.len().to_string()),
    ] {
        assert_eq!(shown.header(name), Some(value));
    }
    let tag = shown.header("etag").unwrap();
    let head = view(&bench, Method::HEAD, &media, &[]).await;
    assert_eq!((head.status, head.body.len(), head.header("content-length")), (200, 0, shown.header("content-length")));
    let cached = view(&bench, Method::GET, &media, &[("if-none-match", &format!("\"x\", W/{tag}"))]).await;
    assert_eq!((cached.status, cached.body.len(), cached.header("etag")), (304, 0, Some(tag)));
    for (width, expected) in [(160, (160, 214)), (480, (480, 640)), (1_200, (600, 800))] {
        let thumbnail = see(&bench, &format!("{media}/{width}")).await;
        assert_eq!((thumbnail.status, thumbnail.header("content-type")), (200, Some("image/jpeg")));
        assert_ne!(thumbnail.header("etag"), Some(tag));
        let thumbnail = image::load_from_memory(&thumbnail.body).unwrap();
        assert_eq!((thumbnail.width(), thumbnail.height()), expected);
    }
    let other = blake3::hash(b"other").to_hex();
    for path in [
        format!("/media/{other}"),
        format!("/media/{}", hash.to_uppercase()),
        format!("{media}/161"),
        format!("{media}/+160"),
        "/media/..%2f..%2fetc%2fpasswd".to_owned(),
    ] {
        let missing = see(&bench, &path).await;
        missing.problem(404, "NOT_FOUND");
        assert_eq!(missing.header("cache-control"), Some("private, no-cache"));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_large_picture_is_sent_in_parts() {
    let bench = Bench::start().await;
    let mut noise = 1_u32;
    let picture = image::RgbImage::from_fn(700, 700, |_, _| {
        noise = noise.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        image::Rgb([(noise >> 24) as u8, (noise >> 16) as u8, (noise >> 20) as u8])
    });
    let picture = encoded(picture, ImageFormat::Png);
    assert!(picture.len() > 1_000_000, "{} bytes", picture.len());
    let file = bench.write(upload("", &picture)).await.expect(201);
    let shown = see(&bench, &format!("/media/{}", text(&file["hash"]))).await;
    assert!(shown.status == 200 && shown.body == picture);
}

#[tokio::test(flavor = "multi_thread")]
async fn what_is_no_usable_picture_is_refused_with_a_reason() {
    let bench = Bench::start().await;
    let png = encoded(two_colours(40, 40), ImageFormat::Png);
    let too_large = [png.clone(), vec![0; 10 << 20]].concat();
    for (body, status, code, reason) in [
        (&b""[..], 415, "UNSUPPORTED_MEDIA", "no body"),
        (b"tea", 415, "UNSUPPORTED_MEDIA", "JPEG, PNG, WebP or GIF"),
        (b"<svg/>", 415, "UNSUPPORTED_MEDIA", "PNG"),
        (&png_of_size(10_000, 10_000), 400, "VALIDATION_FAILED", "at most 40 million"),
        (&gif_with_large_part(), 400, "VALIDATION_FAILED", "smaller"),
        (&png[..60], 400, "VALIDATION_FAILED", "damaged"),
        (&too_large, 413, "PAYLOAD_TOO_LARGE", "10 MiB"),
    ] {
        let problem = bench.write(upload("a.png", body).header("content-type", "image/png")).await;
        let problem = problem.problem(status, code);
        assert!(problem["detail"].as_str().unwrap().contains(reason), "{problem}");
    }
    bench.write(upload("a", &png).header("content-encoding", "gzip")).await.problem(415, "UNSUPPORTED_MEDIA");
    // The limit of all other bodies is the same as before.
    let large = post("/api/v2/accounts", json!({"name": "x".repeat(1 << 20), "kind": "customer"}));
    bench.write(large).await.problem(413, "PAYLOAD_TOO_LARGE");

    let longest = "🍵茶".repeat(250);
    let file = bench.write(upload(&format!(" {longest} "), &png)).await.expect(201);
    assert_eq!(file["name"], longest);
    for name in [format!("{longest}x"), "a\nb".to_owned(), "\0".to_owned()] {
        let problem = bench.write(upload(&name, &png)).await.problem(400, "VALIDATION_FAILED");
        assert_eq!(problem["errors"][0]["parameter"], "name");
    }
}

/// Loopback sockets by the names of nodes, so that no port must be chosen in advance.
#[derive(Default)]
struct Names(Arc<Mutex<BTreeMap<String, String>>>);

struct Named(TcpListener, String);

impl Net for Names {
    fn bind(&self, name: &str) -> BoxFuture<'static, io::Result<Box<dyn NetListener>>> {
        let (known, name) = (Arc::clone(&self.0), name.to_owned());
        Box::pin(async move {
            let listener = TcpListener::bind("127.0.0.1:0").await?;
            known.lock().insert(name.clone(), listener.local_addr()?.to_string());
            Ok(Box::new(Named(listener, name)) as Box<dyn NetListener>)
        })
    }

    fn connect(&self, name: &str) -> BoxFuture<'static, io::Result<Box<dyn NetStream>>> {
        let address = self.0.lock().get(name).cloned();
        Box::pin(async move {
            let address = address.ok_or(io::ErrorKind::ConnectionRefused)?;
            Ok(Box::new(tokio::net::TcpStream::connect(address).await?) as Box<dyn NetStream>)
        })
    }
}

impl NetListener for Named {
    fn accept(&mut self) -> BoxFuture<'_, io::Result<(Box<dyn NetStream>, String)>> {
        Box::pin(async move {
            let (stream, from) = self.0.accept().await?;
            Ok((Box::new(stream) as Box<dyn NetStream>, from.to_string()))
        })
    }

    fn local_addr(&self) -> String {
        self.1.clone()
    }
}

/// Starts two nodes that serve HTTP on real sockets and keep pictures in `dir`.
pub(super) async fn two_nodes(dir: &std::path::Path) -> [Bench; 2] {
    two_nodes_on(dir, |_| MemDisk::new()).await
}

pub(super) async fn two_nodes_on(dir: &std::path::Path, disk_of: impl Fn(u64) -> MemDisk) -> [Bench; 2] {
    let names = Arc::new(Names::default());
    let (mut listeners, mut members) = (Vec::new(), Vec::new());
    for id in [1, 2] {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let http_addr = listener.local_addr().unwrap().to_string();
        members.push(Member { id, peer_addr: format!("n{id}"), http_addr });
        listeners.push(listener);
    }
    let mut benches = Vec::new();
    for (member, listener) in members.iter().zip(listeners) {
        let raft = RaftConfig {
            node_id: member.id,
            cluster: "test".to_owned(),
            listen: member.peer_addr.clone(),
            http_advertise: member.http_addr.clone(),
            ..RaftConfig::default()
        };
        let mut world = World::real(Arc::new(disk_of(member.id)));
        world.net = Arc::clone(&names) as _;
        let boot = Boot::Create { lineage: 7, members: members.clone() };
        crate::set_kinds();
        let shop = Shop::start(world, raft, boot, ShopConfig::default()).await.unwrap();
        let store = Arc::new(MediaDirectory::new(dir.join(&member.peer_addr)));
        let media = MediaConfig { store, ..MediaConfig::default() };
        let keys = (SHOP_KEY.to_owned(), ADMIN_KEY.to_owned());
        let state =
            crate::start(shop, ApiConfig { shop_key: keys.0, admin_key: keys.1, media, ..ApiConfig::default() });
        tokio::spawn(crate::serve(listener.into(), state.clone(), Box::pin(std::future::pending())));
        benches.push(Bench {
            router: router(state.clone()),
            document: &OPENAPI,
            endpoints: super::ENDPOINTS.as_slice(),
            state,
            keys: AtomicU64::new(0),
        });
    }
    benches.try_into().ok().expect("two nodes")
}

impl Bench {
    /// Uploads a picture as soon as the cluster has a leader that reaches both nodes.
    async fn upload_soon(&self, picture: &[u8]) -> Value {
        let begun = Instant::now();
        loop {
            let got = self.write_through(upload("a.png", picture).key("upload")).await;
            if got.status < 500 || begun.elapsed() > Duration::from_secs(30) {
                return got.expect(201);
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }

    /// Sends a request without the checks for a cluster of one node.
    pub(super) async fn write_through(&self, ask: Ask) -> Got {
        let headers: Vec<(&str, &str)> = ask.headers.iter().map(|(name, value)| (&**name, &**value)).collect();
        let mut request = Request::builder().method(ask.method.clone()).uri(&ask.path);
        for (name, value) in headers {
            request = request.header(name, value);
        }
        let response = self.router.clone().oneshot(request.body(Body::from(ask.body)).unwrap()).await.unwrap();
        let (parts, body) = response.into_parts();
        let body = body.collect().await.unwrap().to_bytes();
        Got { status: parts.status.as_u16(), headers: parts.headers, body }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_picture_is_on_two_nodes_and_replaces_a_damaged_copy() {
    let home = tempfile::tempdir().unwrap();
    let [first, second] = two_nodes(home.path()).await;
    let picture = encoded(two_colours(300, 200), ImageFormat::Png);
    let file = first.upload_soon(&picture).await;
    let hash = text(&file["hash"]);
    // The response was sent after the other node had stored the picture.
    let stored = |node: &str, suffix: &str| home.path().join(format!("{node}/{}/{hash}{suffix}", &hash[..2]));
    assert_eq!(std::fs::read(stored("n2", "")).unwrap(), picture);

    let media = format!("/media/{hash}");
    for damaged in [b"something else".to_vec(), picture[..picture.len() - 1].to_vec(), Vec::new()] {
        std::fs::write(stored("n1", ""), damaged).unwrap();
        let shown = see(&first, &media).await;
        assert!(shown.status == 200 && shown.body == picture);
        assert_eq!(std::fs::read(stored("n1", "")).unwrap(), picture);
    }
    // A damaged thumbnail is made again, on a node that must first copy the picture.
    let small = see(&second, &format!("{media}/160")).await;
    assert_eq!(small.status, 200);
    std::fs::write(stored("n2", "-160"), &small.body).unwrap();
    std::fs::remove_file(stored("n2", "")).unwrap();
    assert_eq!(see(&second, &format!("{media}/160")).await.body, small.body);
    assert_eq!(std::fs::read(stored("n2", "")).unwrap(), picture);

    // A node only gives another one what it has, and a picture that no node has is lost.
    for node in ["n1", "n2"] {
        std::fs::remove_file(stored(node, "")).unwrap();
    }
    let from_member = view(&first, Method::GET, &media, &[("cache-control", "only-if-cached")]).await;
    from_member.problem(404, "NOT_FOUND");
    see(&first, &media).await.problem(404, "NOT_FOUND");
    first.upload_soon(&picture).await;
    assert_eq!(see(&second, &media).await.body, picture);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_copies_missing_pictures_by_itself() {
    let home = tempfile::tempdir().unwrap();
    let [first, _second] = two_nodes(home.path()).await;
    let file = first.upload_soon(&encoded(two_colours(300, 200), ImageFormat::Png)).await;
    let hash = text(&file["hash"]);
    let begun = Instant::now();
    // The other node has received the picture, but no request for its thumbnails.
    while !home.path().join(format!("n2/{}/{hash}-160", &hash[..2])).exists() {
        assert!(begun.elapsed() < Duration::from_secs(30), "no thumbnail was made");
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}
