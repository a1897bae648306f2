/**
 * Support for the {@code *LincheckTest} classes, which check the state that threads share. Those of
 * the core and the client are in this module too, so that only one JVM pays for the
 * instrumentation.
 */
package dev.tidemark.race;
