name: Audit

on:
  schedule:
    - cron: "0 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  audit:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@34e114876b0b11c390a56381ad16ebd13914f8d5 # v4.3.1
      - uses: actions/setup-dotnet@67a3573c9a986a3f9c594539f4ab511d57bb3ce9 # v4.3.1
        with:
          dotnet-version: 11.0.x
      # Warnings are errors, so an advisory fails this step, and so does a failure to fetch the advisories.
      - name: Check the libraries for known vulnerabilities
        run: dotnet restore -p:NuGetAudit=true -p:NuGetAuditMode=all -p:NuGetAuditLevel=low
      # NuGet's audit does not cover the runtime.
      - name: Check that the package has the latest runtime
        if: ${{ !cancelled() }}
        run: |
          ours=$(dotnet msbuild src/Ha.Node -getProperty:PackagedRuntimeVersion)
          latest=$(dotnet msbuild src/Ha.Node -getProperty:BundledNETCoreAppPackageVersion)
          if dpkg --compare-versions "$ours" lt "$latest"; then
            echo "The package has .NET $ours, but $latest is available. Raise PackagedRuntimeVersion in Ha.Node.csproj."
            exit 1
          fi
