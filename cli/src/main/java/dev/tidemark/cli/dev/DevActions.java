package dev.tidemark.cli.dev;

import dev.tidemark.cli.node.DevBrokers;
import dev.tidemark.replica.FetchHold;
import dev.tidemark.server.dashboard.DevControls;
import dev.tidemark.server.http.HttpCall;
import dev.tidemark.server.http.HttpException;
import dev.tidemark.server.http.HttpReply;
import dev.tidemark.server.http.Parameters;
import dev.tidemark.server.node.BrokerProcess;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;

/**
 * Runs the dashboard's actions, one at a time. Reads and writes are relayed asynchronously, since a
 * write may wait for a later action.
 */
public final class DevActions implements DevControls {
  private final DevBrokers brokers;
  private final Map<String, String> adminConfigs;
  private final String token = UUID.randomUUID().toString();
  private final Executor worker =
      Executors.newSingleThreadExecutor(new DefaultThreadFactory("dev-actions", true));

  /** {@code adminConfigs} are the security configs of a super user's client. */
  public DevActions(DevBrokers brokers, Map<String, String> adminConfigs) {
    this.adminConfigs = adminConfigs;
    this.brokers = brokers;
  }

  @Override
  public String token() {
    return token;
  }

  @Override
  public CompletableFuture<HttpReply> run(HttpCall call, Parameters parameters) {
    return CompletableFuture.completedFuture(parameters.text("action"))
        .thenComposeAsync(
            action ->
                switch (action) {
                  case "read" -> RecordRelay.send("GET", broker(parameters), parameters, call);
                  case "produce" -> RecordRelay.send("POST", broker(parameters), parameters, call);
                  default -> CompletableFuture.completedFuture(perform(action, parameters));
                },
            worker);
  }

  private HttpReply perform(String action, Parameters parameters) {
    try {
      String result = dispatch(action, parameters);
      return HttpReply.json(HttpResponseStatus.OK, json -> json.writeStringField("result", result));
    } catch (IOException e) {
      throw rejected(String.valueOf(e.getMessage()));
    } catch (ExecutionException e) {
      throw rejected(String.valueOf(Objects.requireNonNullElse(e.getCause(), e).getMessage()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw rejected("The cluster is stopping.");
    }
  }

  private String dispatch(String action, Parameters parameters)
      throws IOException, InterruptedException, ExecutionException {
    DevAdmin admin = new DevAdmin(running(1).port(), adminConfigs);
    switch (action) {
      case "kill" -> kill(id(parameters));
      case "restart" -> brokers.restart(id(parameters));
      case "hold" -> replica(parameters).hold(FetchHold.HELD);
      case "release" -> replica(parameters).hold(FetchHold.NONE);
      case "step" -> replica(parameters).step();
      case "pause-lag-check" -> replica(parameters).keepLaggards(true);
      case "resume-lag-check" -> replica(parameters).keepLaggards(false);
      case "elect" -> admin.elect(parameters.partition(), id(parameters));
      case "start-tour" ->
          admin.createTourTopic(
              parameters.choice("replicas", "2", "3").equals("2")
                  ? List.of(2, 3)
                  : List.of(2, 3, 1));
      case "end-tour" -> admin.deleteTourTopic();
      case "probe-epoch" -> {
        return replica(parameters)
            .probe((int) parameters.number("epoch", 0, Integer.MAX_VALUE))
            .name();
      }
      default -> throw HttpException.notFound();
    }
    return "done";
  }

  private void kill(int id) throws IOException, InterruptedException {
    if (id == 1) {
      throw rejected(
          "Broker 1 serves these controls. Move its leaderships with Elect, and kill another broker.");
    }
    long votersLeft =
        IntStream.rangeClosed(1, brokers.voters())
            .filter(voter -> voter != id && brokers.running(voter).isPresent())
            .count();
    if (votersLeft <= brokers.voters() / 2) {
      throw rejected(
          "Without broker "
              + id
              + " the controllers have no majority. Restart another voter first.");
    }
    brokers.kill(id);
  }

  private int id(Parameters parameters) {
    return (int) parameters.number("broker", 1, brokers.count());
  }

  private BrokerProcess broker(Parameters parameters) {
    return running(id(parameters));
  }

  private BrokerProcess running(int id) {
    return brokers
        .running(id)
        .orElseThrow(() -> rejected("Broker " + id + " is down. Restart it first."));
  }

  private DevReplica replica(Parameters parameters) {
    return new DevReplica(broker(parameters), parameters.partition());
  }

  static HttpException rejected(String message) {
    return new HttpException(HttpResponseStatus.CONFLICT, "ACTION_FAILED", message);
  }
}
