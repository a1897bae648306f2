package dev.tidemark.cli.losttail;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.protocol.batch.StoredRecords;
import dev.tidemark.protocol.batch.StoredRecords.Stored;
import dev.tidemark.replica.losttail.LostTailEntry;
import dev.tidemark.replica.losttail.LostTailEntry.State;
import dev.tidemark.server.call.Caller;
import dev.tidemark.server.survey.LostTailCalls;
import dev.tidemark.server.survey.LostTailId;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;

/** The stored records of a lost tail, and which of them their producers have sent again. */
record LostTailContent(LostTailEntry entry, List<Stored> records, ResentRecords resent) {
  /** Fails if the records are not known. */
  static LostTailContent read(Admin admin, Caller caller, LostTailId id)
      throws CommandException, IOException, InterruptedException {
    LostTailCalls calls = new LostTailCalls(caller);
    Node broker = LostTailLookup.broker(admin, id);
    LostTailEntry entry = LostTailLookup.entry(calls, broker, id);
    if (entry.state() != State.EXACT) {
      throw CommandException.failed(
          entry.state() == State.GONE
              ? "these records are gone: broker " + entry.ofBroker() + " restarted without its log"
              : "the records of broker "
                  + entry.ofBroker()
                  + " are unknown until it rejoins; start it, then list again. If its replica was reassigned, they cannot be determined: drop the entry");
    }
    List<Stored> records = StoredRecords.of(calls.read(broker, id));
    TopicPartition partition = new TopicPartition(id.topic(), id.partition());
    return new LostTailContent(
        entry, records, ResentRecords.find(admin, caller, partition, records));
  }

  void warnIfIncomplete() {
    long notKept = entry.records() - records.size();
    if (notKept > 0) {
      System.err.printf(
          "Of %d records, the last %d were not stored; see tidemark.lost.tail.max.bytes.%n",
          entry.records(), notKept);
    }
  }
}
