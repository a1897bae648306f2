/** Connects the replicas on this broker to other brokers and to the controller. */
@NullMarked
package dev.tidemark.replication;

import org.jspecify.annotations.NullMarked;
