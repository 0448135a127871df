# Publishes the release of a tag: see deploy/docs/packages.md. All logic belongs in the script, where tests reach it.
name: release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

concurrency: release-${{ github.ref }}

jobs:
  build:
    strategy:
      matrix:
        # The build runs the program to optimise it, so each processor needs its own machine.
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    # The image of deploy/Dockerfile.
    container: rust:1.100-bookworm
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@f457c30a868e4760d3a6fcea5f25dc655b8edf39 # v3.2.1
        with:
          init-shell: none
      - run: deploy/package/release.sh build "$GITHUB_REF_NAME" target/packages
        env:
          AGORA_MAINTAINER: ${{ vars.AGORA_MAINTAINER }}
      - uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6
        with:
          name: ${{ matrix.runner }}
          path: target/packages/agora*
          if-no-files-found: error
          overwrite: true

  publish:
    needs: build
    runs-on: ubuntu-24.04
    # Only this job has the key, and it runs no code of a crate.
    environment: release
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@37930b1c2abaa49bbe596cd826c3c89aef350131 # v7
        with:
          path: target/packages
          merge-multiple: true
      - run: deploy/package/release.sh sign "$GITHUB_REF_NAME" target/packages
        env:
          AGORA_SIGNING_KEY: ${{ secrets.AGORA_SIGNING_KEY }}
          AGORA_SIGNING_PASSPHRASE: ${{ secrets.AGORA_SIGNING_PASSPHRASE }}
      - run: deploy/package/release.sh publish "$GITHUB_REF_NAME" target/packages
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
