# Checks the lock files against the RustSec database every day. `deny.toml` lists the accepted advisories, with reasons.
name: Advisories

on:
  schedule:
    - cron: "43 4 * * *"
  workflow_dispatch:

permissions:
  contents: read

env:
  RUSTUP_TOOLCHAIN: "1.100"

jobs:
  advisories:
    name: Advisories
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Install Rust
        run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --no-self-update
      # The version and the workspaces are those of `check_dependencies` in `.ci/steps`.
      - name: Check every workspace
        shell: bash
        run: |
          . .ci/steps
          install_tool cargo-deny 0.22.2
          status=0
          for manifest in Cargo.toml bevy_0_20/Cargo.toml compare/Cargo.toml fuzz/Cargo.toml; do
            echo "== $manifest"
            "$tools/bin/cargo-deny" --manifest-path "$manifest" --config deny.toml --workspace --locked \
              check advisories || status=1
          done
          exit "$status"
