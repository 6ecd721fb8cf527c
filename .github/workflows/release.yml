# Makes a draft release from a tag. See docs/internals/releasing.md.
name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # The upgrade test builds earlier commits.
          persist-credentials: false
      - uses: ./.github/actions/toolchains
      - name: Check the tag against package.json and the changelog
        run: |
          version=$(node -p 'require("./package.json").version')
          if [[ $GITHUB_REF_NAME != "v$version" ]]; then
            echo "::error::The tag is $GITHUB_REF_NAME, but package.json has version $version."
            exit 1
          fi
          if ! grep -qE "^## ${version//./\\.} \([0-9]{4}-[0-9]{2}-[0-9]{2}\)$" CHANGELOG.md; then
            echo "::error::CHANGELOG.md has no heading '## $version (YYYY-MM-DD)'."
            exit 1
          fi
      - run: .ci/run

  # Runs the code of dependencies, so it has no write permission.
  build:
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24
          package-manager-cache: false
      - run: npm ci
      - name: Build the package
        run: |
          version=${GITHUB_REF_NAME#v}
          mkdir -p "$RUNNER_TEMP/release/assets" "$RUNNER_TEMP/install"
          npm pack --pack-destination "$RUNNER_TEMP/release/assets"
          cd "$RUNNER_TEMP/install"
          npm install --prefix . "../release/assets/pyralog-$version.tgz"
          test "$(node_modules/.bin/pyralog --version)" = "$version"
      - name: Build the executable
        run: |
          version=${GITHUB_REF_NAME#v}
          npm run executable
          test "$(dist/pyralog --version)" = "$version"
          tar -czf "$RUNNER_TEMP/release/assets/pyralog-$version-linux-x64.tar.gz" LICENSE -C dist pyralog
      - name: Build the image
        run: |
          version=${GITHUB_REF_NAME#v}
          docker build --tag pyralog --file docker/Dockerfile \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" \
            --label "org.opencontainers.image.revision=$GITHUB_SHA" \
            --label "org.opencontainers.image.version=$version" .
          test "$(docker run --rm pyralog pyralog --version)" = "$version"
          docker save --output "$RUNNER_TEMP/release/image.tar" pyralog
      - name: Write the checksums and the release notes
        run: |
          awk -v version="${GITHUB_REF_NAME#v}" '/^## / { inside = ($2 == version); next } inside' CHANGELOG.md |
            sed -E "s#]\((docs|\.github)/#]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/\1/#g" \
              >"$RUNNER_TEMP/release/notes.md"
          cd "$RUNNER_TEMP/release/assets"
          sha256sum pyralog-* >SHA256SUMS
      - uses: actions/upload-artifact@v5
        with:
          name: release
          path: ${{ runner.temp }}/release
          if-no-files-found: error
          retention-days: 7

  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write # The release.
      packages: write # The image.
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v5
        with:
          name: release
      - name: Push the image
        run: |
          image="ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}"
          docker load --input image.tar
          docker tag pyralog "$image"
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          docker push "$image"
      - name: Create a draft release
        run: |
          gh release create "$GITHUB_REF_NAME" assets/* --draft --verify-tag \
            --title "Pyralog ${GITHUB_REF_NAME#v}" --notes-file notes.md
