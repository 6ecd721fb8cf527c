name: Toolchains
description: Installs the languages that .ci/run needs.

runs:
  using: composite
  steps:
    - uses: actions/setup-node@v5
      with:
        node-version: 26
        cache: npm
    - uses: actions/setup-go@v6
      with:
        go-version: '1.27'
        cache-dependency-path: compat-tests/**/go.sum
    - uses: actions/setup-java@v5
      with:
        distribution: temurin
        java-version: 25
        cache: maven
    - uses: actions/setup-python@v6
      with:
        python-version: '3.15'
    - uses: ./.github/actions/maven
    - run: rustup toolchain install 1.100 --profile minimal && rustup default 1.100
      shell: bash
    # The runner's default GCC does not know C23.
    - run: sudo update-alternatives --install /usr/bin/gcc gcc /usr/bin/gcc-14 100
      shell: bash
