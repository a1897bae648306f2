package dev.tidemark.server.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import javax.net.ssl.SSLContext;

/**
 * An HTTP server on loopback, for the responses and stalls that a real store cannot be made to
 * give.
 */
final class MockServer implements AutoCloseable {
  interface Handler {
    void handle(HttpExchange exchange) throws IOException, InterruptedException;
  }

  /** Neither reads the request's body nor responds. */
  static final Handler HANG = exchange -> new CountDownLatch(1).await();

  final List<Headers> requests = new CopyOnWriteArrayList<>();
  volatile Handler handler = exchange -> respond(exchange, 200, "");
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final HttpServer server;

  MockServer() throws IOException {
    this(HttpServer.create());
  }

  static MockServer withTls(SSLContext context) throws IOException {
    HttpsServer secured = HttpsServer.create();
    secured.setHttpsConfigurator(new HttpsConfigurator(context));
    return new MockServer(secured);
  }

  private MockServer(HttpServer unbound) throws IOException {
    server = unbound;
    server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setExecutor(threads);
    server.createContext(
        "/",
        exchange -> {
          requests.add(exchange.getRequestHeaders());
          try (exchange) {
            handler.handle(exchange);
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
        });
    server.start();
  }

  static void respond(HttpExchange exchange, int status, String body) throws IOException {
    exchange.getRequestBody().readAllBytes();
    exchange.sendResponseHeaders(status, body.isEmpty() ? -1 : body.length());
    exchange.getResponseBody().write(body.getBytes(UTF_8));
  }

  static void fail(HttpExchange exchange, int status, String code) throws IOException {
    respond(exchange, status, "<Error><Code>" + code + "</Code></Error>");
  }

  URI uri() {
    return URI.create(
        (server instanceof HttpsServer ? "https" : "http")
            + "://127.0.0.1:"
            + server.getAddress().getPort());
  }

  @Override
  public void close() {
    threads.shutdownNow();
    server.stop(0);
  }
}
