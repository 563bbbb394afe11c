name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    defaults:
      run:
        # This also makes a failure inside a pipeline fail the step.
        shell: bash
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Compare the pinned Node with Node's published checksums
        run: |
          pins=$PWD/build/executable/node.sha256
          version=v$(jq -r .devDependencies.node package.json)
          cd "$(mktemp -d)"
          curl -fsSLO "https://nodejs.org/dist/$version/SHASUMS256.txt"
          for platform in linux-x64 linux-arm64; do
            archive=node-$version-$platform.tar.xz
            curl -fsSLO "https://nodejs.org/dist/$version/$archive"
            grep -F "  $archive" SHASUMS256.txt | sha256sum --check --strict
            tar -xf "$archive"
          done
          sha256sum --check --strict "$pins"
      - uses: actions/setup-node@v7
        with:
          node-version: 24
      - run: npm ci
      - name: Build both executables
        run: |
          for platform in linux-x64 linux-arm64; do
            npm run executable -- "out/raftkv-tui-$platform" "$platform"
          done
          test "v$(out/raftkv-tui-linux-x64 --version)" = "$GITHUB_REF_NAME"
      - name: Compress them, and add the licences and the checksums
        run: |
          cd out
          ./raftkv-tui-linux-x64 unpack "$RUNNER_TEMP/package"
          cp "$RUNNER_TEMP"/package/{LICENSE,LICENSE-node.txt,dist/NOTICES.txt} .
          xz raftkv-tui-linux-x64 raftkv-tui-linux-arm64
          sha256sum -- *.xz >SHA256SUMS
      - uses: actions/upload-artifact@v7
        with:
          name: executables
          path: out

  # This is the only job that may write, and it runs no code of any package.
  attach:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: executables
      - name: Attach the files to the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          gh release view "$GITHUB_REF_NAME" >/dev/null ||
            gh release create "$GITHUB_REF_NAME" --verify-tag --notes 'CHANGELOG.md lists the changes.'
          gh release upload "$GITHUB_REF_NAME" ./*
