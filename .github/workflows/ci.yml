name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "0 2 * * 0"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  unit:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - run: ./test unit

  # Pushes and pull requests run the gate. The weekly run and a manual run add each area of the full tier.
  tiers:
    name: ${{ matrix.tier || 'gate' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        tier: >-
          ${{ fromJSON((github.event_name == 'push' || github.event_name == 'pull_request') && '[""]' ||
          '["", "full sim", "full model", "full integration", "full lab", "full matrix", "full fencing",
          "full vrrp", "full routed", "full databases", "full packages", "full manual", "full benchmarks",
          "full drbd", "full shared-disk", "full scsi", "full pacemaker"]') }}
    # The tests install Debian 12 packages, and create namespaces and cgroups.
    container:
      image: debian:12
      options: --privileged --init --cgroupns=host --tmpfs /tmp:exec
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates curl git libicu72 python3
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: ./test ${{ matrix.tier }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs ${{ matrix.tier || 'gate' }}
          path: artifacts/test
