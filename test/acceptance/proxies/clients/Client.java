// Java's HTTP clients; README.md says what they do.
import java.io.InputStream;
import java.net.*;
import java.net.http.*;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.*;
import static java.nio.charset.StandardCharsets.UTF_8;

public class Client {
    record Response(int status, String body) {
        String show() { return status + " " + body.substring(0, Math.min(200, body.length())); }
    }

    interface Sender { Response send(String url, String form) throws Exception; }

    static final HttpClient CLIENT = HttpClient.newHttpClient();

    static Response byHttpClient(String url, String form) throws Exception {
        var request = HttpRequest.newBuilder(URI.create(url));
        if (form != null) request.header("Content-Type", "application/x-www-form-urlencoded").POST(HttpRequest.BodyPublishers.ofString(form));
        var response = CLIENT.send(request.build(), BodyHandlers.ofString());
        return new Response(response.statusCode(), response.body());
    }

    static Response byConnection(String url, String form) throws Exception {
        var connection = (HttpURLConnection) new URL(url).openConnection();
        if (form != null) {
            connection.setDoOutput(true);
            connection.getOutputStream().write(form.getBytes(UTF_8));
        }
        int status = connection.getResponseCode();
        try (InputStream body = status < 400 ? connection.getInputStream() : connection.getErrorStream()) {
            return new Response(status, new String(body.readAllBytes(), UTF_8));
        }
    }

    static String attempt(Sender client, String base, String key, String directory) throws Exception {
        for (String name : new String[] {"plain", "umlaut", "large"}) {
            String value = Files.readString(Path.of(directory, name));
            Response response = client.send(base + "/set", "key=" + key + name + "&value=" + URLEncoder.encode(value, UTF_8));
            if (response.status != 200) return "set of " + name + ": " + response.show();
            response = client.send(base + "/get?key=" + key + name, null);
            if (response.status != 200 || !response.body.equals(value)) return "get of " + name + ": " + response.show();
        }
        Response response = client.send(base + "/get?key=" + key + "missing", null);
        return response.status == 404 ? "ok" : "missing key: " + response.show();
    }

    public static void main(String[] args) {
        Sender client = args[0].equals("HttpClient") ? Client::byHttpClient : Client::byConnection;
        for (int i = 2; i < args.length; i++) {
            String[] route = args[i].split("=", 2);
            String verdict;
            try {
                verdict = attempt(client, route[1], args[0] + "." + route[0] + ".", args[1]);
            } catch (Exception error) {
                verdict = error.toString();
            }
            System.out.println(route[0] + "\t" + verdict);
        }
    }
}
