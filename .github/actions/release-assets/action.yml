name: Release assets
description: Downloads the assets of this tag's release into dist/release/assets, and verifies their checksums.

runs:
  using: composite
  steps:
    - shell: bash
      env:
        GH_TOKEN: ${{ github.token }}
      run: |
        gh release download "$GITHUB_REF_NAME" --dir dist/release/assets
        cd dist/release/assets
        sha256sum --check SHA256SUMS
