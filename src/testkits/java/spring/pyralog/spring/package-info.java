/** Pyralog in place of Spring's embedded Kafka. */
package pyralog.spring;
