# Updates only the workflows' actions. Crates are updated by hand, because many have to match Bevy or the tool's
# template. `workflows/advisories.yml` reports the crates that need an update.
version: 2
updates:
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ["*"]
