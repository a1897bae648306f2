/**
 * Runs real nodes under load while their processes are killed, frozen and stopped and their links
 * are cut.
 */
package dev.tidemark.fault;
