package dev.tidemark.server.diagnosis;

import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.TopicPartition;

/** Something that is wrong, as the key that links consequences to their cause. */
sealed interface Fault {
  record NoController() implements Fault {}

  /** A broker is down, or cannot store records. */
  record Broker(int id) implements Fault {}

  /** A broker is missing from ISRs. */
  record OutOfSync(int broker) implements Fault {}

  /** A replica is damaged or differs from the others. */
  record Replica(TopicPartition partition, int broker) implements Fault {}

  /** A follower is behind and not gaining. */
  record Lag(TopicPartition partition, int broker) implements Fault {}

  /** An unclean election or a repair replaced committed records. */
  record Rewrite(TopicPartition partition) implements Fault {}

  /** An internal topic has fewer replicas than the users' topics need. */
  record FewReplicas(String topic) implements Fault {}

  /** The brokers cannot upload to the bucket of tiered storage. */
  record Bucket() implements Fault {}

  /** One check fails for several subjects, on account of one broker or, with -1, of none. */
  record Repeated(String check, int broker) implements Fault {}

  /** What can keep these replicas from serving, the most fundamental first. */
  static List<Fault> ofReplicas(TopicPartition partition, List<Integer> brokers) {
    List<Fault> faults = new ArrayList<>(List.of(new NoController()));
    brokers.forEach(id -> faults.add(new Broker(id)));
    brokers.forEach(id -> faults.add(new Replica(partition, id)));
    brokers.forEach(id -> faults.add(new OutOfSync(id)));
    return faults;
  }
}
