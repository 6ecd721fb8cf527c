plugins { java }

java { toolchain { languageVersion = JavaLanguageVersion.of(25) } }

repositories {
    maven { url = uri("../pyralog-maven") }
    mavenCentral()
}

dependencies {
    implementation("org.apache.kafka:kafka-clients:4.4.0")

    testImplementation("org.junit.jupiter:junit-jupiter:6.1.3")
    testRuntimeOnly("org.junit.platform:junit-platform-launcher")
    testImplementation("pyralog:pyralog-junit:0.10.0")
    testRuntimeOnly("pyralog:pyralog-executable:0.10.0:linux-x64")
}

tasks.test {
    useJUnitPlatform()
    testLogging {
        events("passed", "failed")
        // The broker's explanation of a failure is part of the exception.
        exceptionFormat = org.gradle.api.tasks.testing.logging.TestExceptionFormat.FULL
    }
}
