package dev.tidemark.api.admin;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Reply;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.partition.request.LostTailAccess;
import dev.tidemark.protocol.field.LostTailField;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/**
 * Runs the lost-tail commands that arrive in a tagged field of DescribeLogDirs ({@code list},
 * {@code list TOPIC}, {@code read TOPIC PARTITION NAME POSITION}) or of AlterReplicaLogDirs ({@code
 * drop TOPIC PARTITION NAME}).
 */
public final class LostTailHandler implements RequestHandler {
  private static final Pattern LIST = Pattern.compile("list(?: (\\S+))?");
  private static final Pattern READ = Pattern.compile("read (\\S+) (\\d{1,9}) (\\S+) (\\d{1,18})");
  private static final Pattern DROP = Pattern.compile("drop (\\S+) (\\d{1,9}) (\\S+)");

  private final LostTailAccess tails;

  public LostTailHandler(LostTailAccess tails) {
    this.tails = tails;
  }

  @Override
  public void handle(Request request) {
    String command = requireNonNull(LostTailField.commandIn(request.body().data()));
    boolean isChange = request.api() == ApiKeys.ALTER_REPLICA_LOG_DIRS;
    execute(
        command,
        isChange,
        Reply.of(
            content -> respond(request, isChange, true, content),
            failure ->
                respond(
                    request,
                    isChange,
                    false,
                    String.valueOf(failure.getMessage()).getBytes(StandardCharsets.UTF_8))));
  }

  private static void respond(
      Request request, boolean isChange, boolean isSuccess, byte[] content) {
    ApiMessage response =
        isChange ? new AlterReplicaLogDirsResponseData() : new DescribeLogDirsResponseData();
    LostTailField.putResult(response, isSuccess, content);
    request.respond(response);
  }

  private void execute(String command, boolean isChange, Reply<byte[]> reply) {
    Matcher list = LIST.matcher(command);
    Matcher read = READ.matcher(command);
    Matcher drop = DROP.matcher(command);
    if (!isChange && list.matches()) {
      @Nullable String topic = list.group(1);
      tails.list(topic, reply);
    } else if (!isChange && read.matches()) {
      tails.read(tailId(read), Long.parseLong(read.group(4)), reply);
    } else if (isChange && drop.matches()) {
      tails.drop(tailId(drop), reply);
    } else {
      reply.fail(
          new IllegalArgumentException(
              "this broker does not support the command '" + command + "'"));
    }
  }

  private static LostTailAccess.TailId tailId(Matcher matcher) {
    return new LostTailAccess.TailId(
        matcher.group(1), Integer.parseInt(matcher.group(2)), matcher.group(3));
  }
}
