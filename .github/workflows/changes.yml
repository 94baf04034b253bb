# Checks each change: a contributor's three commands on three systems, and `.ci/run` on Debian.
name: Changes

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

# A new push to a pull request cancels the run for the previous one.
concurrency:
  group: changes-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

defaults:
  run:
    shell: bash

env:
  RUSTUP_TOOLCHAIN: "1.100"
  # A runner is only guaranteed 14 GB of disk space, and incremental builds would take several of them.
  CARGO_INCREMENTAL: "0"

jobs:
  # Clippy has its own job, because it shares little with the tests' build and needs disk space too.
  lints:
    name: Formatter and Clippy (${{ matrix.os }})
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-26.04, windows-2025, macos-26]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Install Rust
        run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component clippy,rustfmt --no-self-update
      - run: cargo fmt --all --check
      - uses: Swatinem/rust-cache@v2
        with:
          save-if: ${{ github.ref == 'refs/heads/main' }}
      - run: cargo clippy --workspace --all-features --all-targets --locked -- -D warnings

  # Tests that need a display, a TURN server or network namespaces are ignored here. The job `debian` requires them.
  tests:
    name: Tests (${{ matrix.os }})
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-26.04, windows-2025, macos-26]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Install Rust
        run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --no-self-update
      # Some of the whiteboard's tests read its PDF documents with Poppler. The variable makes them fail instead of being
      # ignored if Poppler is missing. Those tests aren't built on Windows.
      - name: Install Poppler on Linux
        if: runner.os == 'Linux'
        run: |
          sudo apt-get update -qq
          sudo apt-get install -y -qq --no-install-recommends poppler-utils poppler-data
          echo BEVY_QUORUM_POPPLER=required >>"$GITHUB_ENV"
      - name: Install Poppler on macOS
        if: runner.os == 'macOS'
        run: |
          brew install poppler
          echo BEVY_QUORUM_POPPLER=required >>"$GITHUB_ENV"
      - uses: Swatinem/rust-cache@v2
        with:
          save-if: ${{ github.ref == 'refs/heads/main' }}
          cache-on-failure: true
      - name: Build the tests
        run: cargo test --workspace --all-features --locked --no-run
      - name: Run the tests
        timeout-minutes: 75
        run: cargo test --workspace --all-features --locked --no-fail-fast

  debian:
    name: Debian
    uses: ./.github/workflows/debian.yml
    with:
      command: .ci/run
      timeout-minutes: 240
