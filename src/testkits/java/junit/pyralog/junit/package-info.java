/** Runs a Pyralog broker for tests. Only the extension needs JUnit, and nothing here needs a Kafka library. */
package pyralog.junit;
