/**
 * Runs one script of requests against Apache Kafka's broker and ours, and compares the responses.
 */
package dev.tidemark.differential;
