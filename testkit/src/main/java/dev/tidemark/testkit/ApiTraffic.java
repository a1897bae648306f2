package dev.tidemark.testkit;

/**
 * The request counts of one API and client on one broker.
 *
 * @param brokerId the broker
 * @param api the name in Kafka's {@code ApiKeys}, e.g. {@code PRODUCE}
 * @param clientId the {@code client.id}; other brokers use {@code broker-N-...}
 * @param requests the number of requests received
 * @param answers the number of responses sent; a Produce with acks=0 has none
 */
public record ApiTraffic(int brokerId, String api, String clientId, long requests, long answers) {}
