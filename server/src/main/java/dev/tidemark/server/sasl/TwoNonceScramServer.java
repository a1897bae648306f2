package dev.tidemark.server.sasl;

import static java.util.Objects.requireNonNull;

import java.security.InvalidKeyException;
import java.security.NoSuchAlgorithmException;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.CallbackHandler;
import javax.security.sasl.SaslException;
import javax.security.sasl.SaslServer;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.scram.ScramCredentialCallback;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ClientFinalMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ClientFirstMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ServerFinalMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ServerFirstMessage;
import org.apache.kafka.common.security.scram.internals.ScramSaslServer;
import org.jspecify.annotations.Nullable;

/**
 * Kafka's SCRAM server, which also accepts the final nonce of librdkafka before 2.6.1: the client's
 * own nonce, followed by the whole expected one. That is safe, since the proof signs the server's
 * fresh nonce in either form.
 */
final class TwoNonceScramServer extends ScramSaslServer {
  private final ScramFormatter formatter;
  private final AtomicReference<@Nullable ScramCredential> credential;
  private @Nullable FirstMessages first;

  private record FirstMessages(ClientFirstMessage client, ServerFirstMessage server) {}

  private TwoNonceScramServer(
      ScramMechanism mechanism,
      CallbackHandler handler,
      AtomicReference<@Nullable ScramCredential> credential)
      throws NoSuchAlgorithmException {
    super(mechanism, Map.of(), handler);
    this.formatter = new ScramFormatter(mechanism);
    this.credential = credential;
  }

  static SaslServer of(String mechanism, CallbackHandler handler) throws NoSuchAlgorithmException {
    AtomicReference<@Nullable ScramCredential> credential = new AtomicReference<>();
    CallbackHandler remembering =
        callbacks -> {
          handler.handle(callbacks);
          for (Callback callback : callbacks) {
            if (callback instanceof ScramCredentialCallback found) {
              credential.set(found.scramCredential());
            }
          }
        };
    return new TwoNonceScramServer(
        ScramMechanism.forMechanismName(mechanism), remembering, credential);
  }

  @Override
  public byte[] evaluateResponse(byte[] response) throws SaslException {
    FirstMessages before = first;
    if (before == null) {
      byte[] challenge = super.evaluateResponse(response);
      first =
          new FirstMessages(new ClientFirstMessage(response), new ServerFirstMessage(challenge));
      return challenge;
    }
    ClientFinalMessage sent = new ClientFinalMessage(response);
    if (!sent.nonce().equals(before.client().nonce() + before.server().nonce())) {
      return super.evaluateResponse(response);
    }
    try {
      return finishInStandardForm(before, sent, requireNonNull(credential.get()));
    } catch (InvalidKeyException e) {
      throw new SaslException("The stored SCRAM credential is invalid", e);
    }
  }

  /**
   * A proof is the client's key XOR a signature of the messages. With the signature of the standard
   * message in its place, Kafka's server verifies the key that the sent proof has shown.
   */
  private byte[] finishInStandardForm(
      FirstMessages before, ClientFinalMessage sent, ScramCredential stored)
      throws SaslException, InvalidKeyException {
    var standard = new ClientFinalMessage(sent.channelBinding(), before.server().nonce());
    byte[] asSent =
        formatter.clientSignature(stored.storedKey(), before.client(), before.server(), sent);
    if (sent.proof().length != asSent.length) {
      throw new SaslException("Invalid client credentials");
    }
    standard.proof(
        ScramFormatter.xor(
            ScramFormatter.xor(sent.proof(), asSent),
            formatter.clientSignature(
                stored.storedKey(), before.client(), before.server(), standard)));
    byte[] _ = super.evaluateResponse(standard.toBytes());
    byte[] signature =
        formatter.serverSignature(stored.serverKey(), before.client(), before.server(), sent);
    return new ServerFinalMessage(null, signature).toBytes();
  }
}
