# Runs one script of `.ci/` in a Debian container. The other workflows call this one.
name: Debian

on:
  workflow_call:
    inputs:
      command:
        description: The script and its arguments
        type: string
        required: true
      timeout-minutes:
        description: The job's time limit. GitHub allows at most 360 minutes.
        type: number
        default: 350

permissions:
  contents: read

jobs:
  script:
    name: ${{ inputs.command }}
    runs-on: ubuntu-26.04
    timeout-minutes: ${{ inputs.timeout-minutes }}
    steps:
      # A job with `container:` couldn't reach these folders, so the last step starts the container itself.
      - name: Free disk space for several builds of Bevy
        run: |
          sudo rm -rf /usr/local/lib/android /usr/local/.ghcup /usr/share/dotnet /usr/share/swift /opt/hostedtoolcache/CodeQL
          df -h /
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Build the image
        run: docker build --tag checks - <.github/Containerfile
      # `--privileged` lets the tests create namespaces, mount `/proc` in them and open `/dev/net/tun`. The container gets
      # no token and no secret. `--init` reaps the processes that tests kill, and browsers need the shared memory.
      - name: Run the script
        env:
          COMMAND: ${{ inputs.command }}
        run: docker run --privileged --init --shm-size 2g --volume "$PWD:/checkout" checks bash -c "$COMMAND"
      - name: Show the remaining disk space
        if: failure()
        run: df -h /
