package dev.tidemark.server.records;

import dev.tidemark.client.Token;
import dev.tidemark.freshness.Position;
import dev.tidemark.server.http.HttpException;
import org.jspecify.annotations.Nullable;

/** Converts between the core's positions and the text of the client library's tokens. */
final class Tokens {
  private Tokens() {}

  static @Nullable String text(@Nullable Position position) {
    return position == null
        ? null
        : new Token(
                position.topicId(), position.partition(), position.offset(), position.leaderEpoch())
            .toString();
  }

  static Position parse(String text) {
    try {
      Token token = Token.parse(text);
      return new Position(token.topicId(), token.partition(), token.offset(), token.leaderEpoch());
    } catch (IllegalArgumentException e) {
      throw HttpException.invalid(String.valueOf(e.getMessage()));
    }
  }
}
