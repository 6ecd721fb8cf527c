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
          (cd dist && tar -czf "$RUNNER_TEMP/release/assets/pyralog-$version-maps.tar.gz" ./*.js.map ./*/*.js.map)
          cd "$RUNNER_TEMP/install"
          npm install --prefix . "../release/assets/pyralog-$version.tgz"
          test "$(node_modules/.bin/pyralog --version)" = "$version"
      - name: Build the image
        run: |
          version=${GITHUB_REF_NAME#v}
          docker build --tag pyralog --file docker/Dockerfile \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" \
            --label "org.opencontainers.image.revision=$GITHUB_SHA" \
            --label "org.opencontainers.image.version=$version" .
          test "$(docker run --rm pyralog pyralog --version)" = "$version"
          docker save --output "$RUNNER_TEMP/release/image.tar" pyralog
      - name: Write the release notes
        run: |
          awk -v version="${GITHUB_REF_NAME#v}" '/^## / { inside = ($2 == version); next } inside' CHANGELOG.md |
            sed -E "s#]\((docs|\.github)/#]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/\1/#g" \
              >"$RUNNER_TEMP/release/notes.md"
      - uses: actions/upload-artifact@v5
        with:
          name: release
          path: ${{ runner.temp }}/release
          if-no-files-found: error
          retention-days: 7

  # The executable contains the Node that builds it, so each platform builds its own.
  platform:
    name: Executable and test kits (${{ matrix.platform }})
    needs: test
    runs-on: ${{ matrix.os }}
    timeout-minutes: 40
    strategy:
      matrix:
        include:
          - { platform: linux-x64, os: ubuntu-24.04 }
          - { platform: linux-arm64, os: ubuntu-24.04-arm }
          - { platform: macos-arm64, os: macos-15 }
          - { platform: macos-x64, os: macos-15-intel }
          - { platform: windows-x64, os: windows-2025 }
    env:
      PLATFORM: ${{ matrix.platform }}
      PROGRAM: pyralog${{ matrix.platform == 'windows-x64' && '.exe' || '' }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24
          package-manager-cache: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 17
      - uses: actions/setup-python@v6
        with:
          python-version: '3.11'
      - run: npm ci
      - run: npm run testkits
      - name: Test the executable
        run: |
          test "$("dist/$PROGRAM" --version)" = "${GITHUB_REF_NAME#v}"
          node tests/programs.cjs compat scenario "dist/$PROGRAM"
      - name: Collect the assets
        run: |
          mkdir dist/assets
          cp dist/testkits/* dist/assets
          cd dist/executable
          archive="../assets/pyralog-${GITHUB_REF_NAME#v}-$PLATFORM"
          tar -czf "$archive-maps.tar.gz" -C ../executable-maps .
          if [[ $RUNNER_OS == Windows ]]; then
            7z a "$archive.zip" "$PROGRAM" LICENSE licenses.txt NODE-LICENSE
          else
            tar -czf "$archive.tar.gz" "$PROGRAM" LICENSE licenses.txt NODE-LICENSE
          fi
      - uses: actions/upload-artifact@v5
        with:
          name: platform-${{ matrix.platform }}
          path: dist/assets
          if-no-files-found: error
          retention-days: 7

  publish:
    needs: [build, platform]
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
      - uses: actions/download-artifact@v5
        with:
          pattern: platform-*
          path: platforms
      - name: Gather the assets and write their checksums
        run: |
          # Every platform also builds the portable kits. Those of the last one remain.
          for folder in platforms/* platforms/platform-linux-x64; do cp "$folder"/* assets; done
          (cd assets && sha256sum -- *) >SHA256SUMS
          mv SHA256SUMS assets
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
