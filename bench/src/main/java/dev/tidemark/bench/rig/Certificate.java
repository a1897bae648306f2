package dev.tidemark.bench.rig;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** A self-signed certificate for the loopback address. Its key store is also the trust store. */
record Certificate(Path store) {
  private static final String PASSWORD = "benchmark";

  static Certificate create(Rig rig, Path directory) throws IOException, InterruptedException {
    Path store = directory.resolve("node.p12");
    List<String> command = new ArrayList<>(List.of(Rig.jdkTool("keytool"), "-genkeypair"));
    command.addAll(List.of("-keyalg", "EC", "-dname", "CN=node", "-ext", "san=ip:127.0.0.1"));
    command.addAll(List.of("-keystore", store.toString(), "-storepass", PASSWORD));
    rig.run(command);
    return new Certificate(store);
  }

  /** Returns the configs of the key store ({@code "key"}) or the trust store ({@code "trust"}). */
  Map<String, String> config(String kind) {
    String prefix = "ssl." + kind + "store.";
    return Map.of(
        prefix + "type",
        "PKCS12",
        prefix + "location",
        store.toString(),
        prefix + "password",
        PASSWORD);
  }

  /** A context that trusts the certificate and, if {@code presentsIt}, also has its key. */
  SSLContext clientContext(boolean presentsIt) throws IOException, GeneralSecurityException {
    KeyStore loaded = KeyStore.getInstance(store.toFile(), PASSWORD.toCharArray());
    KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
    keys.init(loaded, PASSWORD.toCharArray());
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(loaded);
    SSLContext context = SSLContext.getInstance("TLSv1.3");
    context.init(presentsIt ? keys.getKeyManagers() : null, trust.getTrustManagers(), null);
    return context;
  }
}
