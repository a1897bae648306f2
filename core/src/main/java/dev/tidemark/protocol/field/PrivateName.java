package dev.tidemark.protocol.field;

/**
 * Names that carry a Tidemark-specific meaning in Kafka's standard fields. They are used where a
 * {@link PrivateField} would not work: metadata snapshots drop unknown tags, and Kafka's clients
 * send none. The client library has its own copies of the two names that it uses, because it does
 * not depend on this module.
 */
public enum PrivateName {
  VERSION_FEATURE(
      "tidemark.version",
      Release.FIRST,
      "Feature",
      "The level of Tidemark's own features that the cluster has enabled."),
  SESSION_SECONDS(
      "tidemark.session.seconds",
      Release.SECOND,
      "Feature of a broker registration",
      "The maximum version is the broker's session timeout in seconds."),
  DATA_SHARDS(
      "tidemark.data.shards",
      Release.SECOND,
      "Feature of a broker registration",
      "The maximum version is the broker's number of data shards. Absent for one."),
  INTER_BROKER_LISTENER(
      "tidemark.inter.broker.listener.",
      Release.SECOND,
      "Feature of a broker registration, as a prefix",
      "The rest of the name is the broker's inter-broker listener."),
  SPARE_VOTER(
      "tidemark.spare.voter",
      Release.FOURTH,
      "Feature of a controller registration",
      "The active controller may make the node a voter."),
  READ_POINTS_CLIENT(
      "-read-points", Release.SECOND, "Client id, as a suffix", "The client requests read points."),
  COMPARISON_CLIENT(
      "-compare", Release.THIRD, "Client id, as a suffix", "The connection compares replicas."),
  COMMAND_CLIENT("tidemark-cli", Release.SIXTH, "Client id", "Fetches return empty batches too."),
  LINK_CLIENT(
      "tidemark-link-",
      Release.SIXTH,
      "Client id, as a prefix",
      "Fetches return empty batches too."),
  WRITE_ID_HEADER(
      "tidemark.write.id",
      Release.SECOND,
      "Record header",
      "Lets the client library recognize its write after an election. Brokers ignore it.");

  private final String text;
  final Release since;
  final String location;
  final String meaning;

  PrivateName(String text, Release since, String location, String meaning) {
    this.text = text;
    this.since = since;
    this.location = location;
    this.meaning = meaning;
  }

  public String text() {
    return text;
  }
}
