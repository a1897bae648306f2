package dev.tidemark.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class TokenTest {
  private static final Uuid TOPIC = new Uuid(1, -2);
  private static final Token TOKEN = new Token(TOPIC, 3, 4, 5);

  @Test
  void theTextFormIsStable() {
    assertThat(TOKEN)
        .hasToString("AQAAAAAAAAAB__________4AAAADAAAAAAAAAAQAAAAFDEs7xw")
        .isEqualTo(Token.parse(TOKEN.toString()));
    assertThat(Token.parse(Token.start(TOPIC, 0).toString()).isStart()).isTrue();
    assertThatThrownBy(() -> Token.parse("AgAAAAAAAAAB__________4AAAADAAAAAAAAAAQAAAAF4gBGtg"))
        .hasMessageContaining("version 2");
  }

  @Test
  void changedOrTruncatedTextIsRejected() {
    String text = TOKEN.toString();
    for (int i = 0; i < text.length(); i++) {
      String prefix = text.substring(0, i);
      String changed = prefix + (char) (text.charAt(i) + 1) + text.substring(i + 1);
      assertThatThrownBy(() -> Token.parse(prefix)).hasMessageStartingWith("Invalid token");
      assertThatThrownBy(() -> Token.parse(changed)).hasMessageStartingWith("Invalid token");
    }
  }

  @Test
  void theEpochOutranksTheOffset() {
    assertThat(TOKEN)
        .isLessThan(new Token(TOPIC, 3, 5, 5))
        .isLessThan(new Token(TOPIC, 3, 0, 6))
        .isGreaterThan(Token.start(TOPIC, 3));
    assertThatThrownBy(() -> TOKEN.compareTo(Token.start(new Uuid(9, 9), 3)))
        .hasMessageContaining("no order");
  }
}
