/**
 * Compares the logs of leaders and followers by digests, and repairs a replica that differs. See
 * docs/internals/decisions/0038-replicas-prove-their-logs.md.
 */
@NullMarked
package dev.tidemark.repair.compare;

import org.jspecify.annotations.NullMarked;
