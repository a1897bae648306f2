# Calls the scripts that contributors run. CONTRIBUTING.md describes them.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  # A change gets .ci/run. The schedule runs every slice, each on a machine of its own.
  plan:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      parts: ${{ steps.parts.outputs.parts }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: parts
        run: |
          case $GITHUB_EVENT_NAME in
            push | pull_request) parts='["run"]' ;;
            *) parts=$(.ci/slice --names | jq -R . | jq -s -c .) ;;
          esac
          echo "parts=$parts" >>"$GITHUB_OUTPUT"

  linux:
    name: ${{ matrix.part }}
    needs: plan
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.plan.outputs.parts) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    # The scripts install Debian's packages, and the tests of disks and packages need loop devices and namespaces.
    container:
      image: debian:bookworm
      options: --privileged --init --volume /dev:/dev
    steps:
      - name: Install the base tools
        run: |
          apt-get update -q
          apt-get install -y -q --no-install-recommends bzip2 ca-certificates git maven procps python3
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the upgrade tests build earlier releases, and the commit count chooses the slice
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
          micromamba-binary-path: /usr/local/bin/micromamba
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - run: .ci/install-maven "$RUNNER_TEMP" >>"$GITHUB_PATH"
      - name: Test
        env:
          PART: ${{ matrix.part }}
          TIDEMARK_IN_CONTAINER: 1 # it cannot run Kubernetes, systemd or Docker, so those slices only say so
        run: |
          export HOME=/root # where Maven has its repository
          git config --global --add safe.directory "$PWD"
          if [ "$PART" = run ]; then
            .ci/run
          else
            .ci/install
            TIDEMARK_TESTS_COMPLETE=1 TIDEMARK_SAMPLE=$(date +%Y%m%d) .ci/slice "$PART"
          fi

  macos:
    runs-on: macos-15
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - run: .ci/install-maven "$RUNNER_TEMP" >>"$GITHUB_PATH"
      - run: mvn -B verify
