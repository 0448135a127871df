//! `agora certificate`: one more certificate from the CA of `agora init --tls`, for a new node or in
//! place of one that expires.

use std::{collections::BTreeSet, fs, path::PathBuf};

use anyhow::{Context, ensure};

use crate::{cli::CertificateArgs, setup::init::write_new, terminal::output, tls::Authority};

/// Writes the certificate and its key.
pub fn run(args: &CertificateArgs) -> anyhow::Result<()> {
    let file = |extension: &str| PathBuf::from(format!("{}.{extension}", args.out.display()));
    let (certificate, key) = (file("crt"), file("key"));
    let mut files = Vec::new();
    let authority = if args.new_ca {
        let authority = Authority::new()?;
        files.extend([
            (args.ca_key.clone(), authority.key()),
            (args.ca_key.with_extension("crt"), authority.certificate()?),
        ]);
        authority
    } else {
        let path = args.ca_key.display();
        let pem = fs::read_to_string(&args.ca_key)
            .with_context(|| format!("cannot read {path}: give the key of the CA, or make one with --new-ca"))?;
        Authority::from_key(&pem).with_context(|| path.to_string())?
    };
    let issued = authority.issue(&args.hosts)?;
    files.extend([(certificate.clone(), issued.certificate), (key.clone(), issued.key)]);
    let distinct: BTreeSet<_> = files.iter().map(|(path, _)| path).collect();
    ensure!(distinct.len() == files.len(), "--out and --ca-key name the same file: give one of them another name");
    write_new(&files)?;
    let (certificate, key) = (certificate.display().to_string(), key.display().to_string());
    let text = if args.json {
        format!("{}\n", serde_json::json!({"certificate": certificate, "key": key}))
    } else {
        format!(
            "wrote {certificate} and {key}, readable only by you; copy both to the node, over the old files if it has some: \
             a running node uses them within seconds\n"
        )
    };
    output::print(&text)?;
    Ok(())
}
