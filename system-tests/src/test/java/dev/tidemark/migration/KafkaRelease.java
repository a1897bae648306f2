package dev.tidemark.migration;

import java.io.IOException;
import java.util.List;

/** The releases of Apache Kafka that the tests move from, oldest first. */
enum KafkaRelease {
  /** Its own ZooKeeper, 3.4, does not run on current JDKs. */
  V2_3,
  V2_8,
  V3_9,
  /** The release that this module depends on. */
  V4_4;

  String classPath() throws IOException, InterruptedException {
    return switch (this) {
      case V2_3 ->
          MavenClassPath.of(
              List.of("org.apache.kafka:kafka_2.12:2.3.1", "org.apache.zookeeper:zookeeper:3.5.9"));
      case V2_8 -> MavenClassPath.of(List.of("org.apache.kafka:kafka_2.13:2.8.2"));
      case V3_9 -> MavenClassPath.of(List.of("org.apache.kafka:kafka_2.13:3.9.1"));
      case V4_4 -> System.getProperty("java.class.path");
    };
  }

  String authorizer() {
    return switch (this) {
      case V2_3 -> "kafka.security.auth.SimpleAclAuthorizer";
      case V2_8, V3_9 -> "kafka.security.authorizer.AclAuthorizer";
      case V4_4 -> "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
    };
  }

  boolean usesZooKeeper() {
    return this != V4_4;
  }

  /** Kafka 3 does so only with an {@code inter.broker.protocol.version} below 3.0 (KIP-724). */
  boolean writesOldFormats() {
    return this != V4_4;
  }

  /** Since 2.7 (KIP-554). */
  boolean hasScramApi() {
    return this != V2_3;
  }

  /** Since 2.5 (KIP-447). */
  boolean hasExactlyOnceV2() {
    return this != V2_3;
  }
}
