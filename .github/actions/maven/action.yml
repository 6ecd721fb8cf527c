name: Maven
description: Replaces the runner's Maven by the release that the Java kit requires. It needs Java.

runs:
  using: composite
  steps:
    - run: |
        mvn -B -q dependency:copy "-Dartifact=org.apache.maven:apache-maven:$VERSION:tar.gz:bin" "-DoutputDirectory=$RUNNER_TEMP"
        cd "$RUNNER_TEMP" && tar -xzf "apache-maven-$VERSION-bin.tar.gz"
        echo "$RUNNER_TEMP/apache-maven-$VERSION/bin" >>"$GITHUB_PATH"
      shell: bash
      env:
        VERSION: 3.10.3
