package dev.tidemark.partition.request;

import dev.tidemark.log.TransactionGuard;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The verification state of a batch in a Produce request that has a transactional id.
 *
 * @param guard null if the coordinator was not queried
 * @param verification the coordinator's verdict; {@code NONE} if it was not queried
 * @param version2 whether the producer uses transaction version 2
 */
public record TransactionalWrite(
    @Nullable TransactionGuard guard, Errors verification, boolean version2) {}
