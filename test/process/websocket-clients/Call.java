import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Usage: java Call.java URL TOKEN_FILE CALL_FILE. Sends the call, and prints the response. */
public class Call {
  public static void main(String[] args) throws Exception {
    var response = new CompletableFuture<String>();
    var listener = new WebSocket.Listener() {
      @Override
      public CompletionStage<?> onText(WebSocket socket, CharSequence text, boolean isLast) {
        response.complete(text.toString());
        return null;
      }

      @Override
      public CompletionStage<?> onClose(WebSocket socket, int code, String reason) {
        response.completeExceptionally(new IllegalStateException("closed with " + code));
        return null;
      }

      @Override
      public void onError(WebSocket socket, Throwable error) {
        response.completeExceptionally(error);
      }
    };

    var socket = HttpClient.newHttpClient()
        .newWebSocketBuilder()
        .header("Authorization", "Bearer " + Files.readString(Path.of(args[1])).trim())
        .buildAsync(URI.create(args[0]), listener)
        .join();

    // The library cuts a long message into fragments by itself.
    socket.sendText(Files.readString(Path.of(args[2]), StandardCharsets.UTF_8), true).join();
    System.out.println(response.join());
  }
}
