name: Distributions

on:
  schedule:
    - cron: "0 4 * * 0"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container: debian:12
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates curl gcc git libc6-dev libicu72 python3
      - uses: actions/checkout@34e114876b0b11c390a56381ad16ebd13914f8d5 # v4.3.1
        with:
          fetch-depth: 0
          persist-credentials: false
      - run: git config --global --add safe.directory "$PWD"
      - uses: actions/setup-dotnet@67a3573c9a986a3f9c594539f4ab511d57bb3ce9 # v4.3.1
        with:
          global-json-file: global.json
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: deploy/package
      - run: deploy/package rpm
      - run: cp deploy/smoke-test artifacts/
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: packages
          if-no-files-found: error
          path: |
            artifacts/ha_*.deb
            artifacts/ha-*.rpm
            artifacts/smoke-test

  run:
    name: ${{ matrix.image }}
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    strategy:
      fail-fast: false
      matrix:
        image: ["almalinux:8", "almalinux:9", "almalinux:10", "opensuse/leap:15.6", "opensuse/leap:16.0", "ubuntu:22.04", "ubuntu:24.04"]
    steps:
      - uses: actions/download-artifact@d3f86a106a0bac45b974a628896c90dbdf5c8093 # v4
        with:
          name: packages
      - name: Install the package, run a cluster, and remove the package
        env:
          IMAGE: ${{ matrix.image }}
        run: |
          case $IMAGE in
            almalinux*) install='dnf -y install iproute ./ha-*.rpm' remove='dnf -y remove ha' ;;
            opensuse*) install='zypper -n install --allow-unsigned-rpm iproute2 ./ha-*.rpm' remove='zypper -n remove ha' ;;
            *) install='apt-get update && apt-get -y install iproute2 ./ha_*.deb' remove='apt-get -y purge ha' ;;
          esac
          docker run --rm --init --cap-add NET_ADMIN --volume "$PWD:/packages:ro" --workdir /packages "$IMAGE" \
            sh -c "$install && bash smoke-test && $remove && test ! -e /usr/libexec/ha"
