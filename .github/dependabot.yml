# Updates only the workflows' actions. Crates are updated by hand, because the manifests in `bevy_0_20/` have to change
# together with the main ones. `workflows/advisories.yml` reports the crates that need an update.
version: 2
updates:
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ["*"]
