package dev.tidemark.protocol;

import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Finds the errors in the responses to {@link AdminRequests}. */
public final class AdminErrors {
  /**
   * One error in a response.
   *
   * @param resource a topic, {@code TOPIC-PARTITION} or a config resource; empty for the whole
   *     request
   */
  public record Failure(String resource, Errors error, @Nullable String message) {}

  private final List<Failure> failures = new ArrayList<>();

  private AdminErrors() {}

  /** Returns the first error, or {@code NONE}. */
  public static Errors first(ApiMessage response) {
    List<Failure> all = of(response);
    return all.isEmpty() ? Errors.NONE : all.get(0).error();
  }

  /** Returns the error of the whole request first, then the others in the response's order. */
  public static List<Failure> of(ApiMessage response) {
    AdminErrors found = new AdminErrors();
    found.collect(response);
    return found.failures;
  }

  private void collect(ApiMessage response) {
    switch (response) {
      case CreateTopicsResponseData data ->
          data.topics().forEach(one -> add(one.name(), one.errorCode(), one.errorMessage()));
      case DeleteTopicsResponseData data ->
          data.responses().forEach(one -> add(one.name(), one.errorCode(), one.errorMessage()));
      case CreatePartitionsResponseData data ->
          data.results().forEach(one -> add(one.name(), one.errorCode(), one.errorMessage()));
      case IncrementalAlterConfigsResponseData data ->
          data.responses()
              .forEach(one -> add(one.resourceName(), one.errorCode(), one.errorMessage()));
      case AlterPartitionReassignmentsResponseData data -> {
        add("", data.errorCode(), data.errorMessage());
        for (var topic : data.responses()) {
          for (var one : topic.partitions()) {
            add(topic.name() + "-" + one.partitionIndex(), one.errorCode(), one.errorMessage());
          }
        }
      }
      case ElectLeadersResponseData data -> {
        add("", data.errorCode(), null);
        for (var topic : data.replicaElectionResults()) {
          for (var one : topic.partitionResult()) {
            add(topic.topic() + "-" + one.partitionId(), one.errorCode(), one.errorMessage());
          }
        }
      }
      case DeleteRecordsResponseData data -> {
        for (var topic : data.topics()) {
          for (var one : topic.partitions()) {
            add(topic.name() + "-" + one.partitionIndex(), one.errorCode(), null);
          }
        }
      }
      default ->
          throw new IllegalArgumentException(
              "unsupported response " + response.getClass().getName());
    }
  }

  private void add(String resource, short code, @Nullable String message) {
    if (code != Errors.NONE.code()) {
      failures.add(new Failure(resource, Errors.forCode(code), message));
    }
  }
}
