// Java's HTTP clients; README.md says what they do.
import java.io.InputStream;
import java.net.*;
import java.net.http.*;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.*;
import static java.nio.charset.StandardCharsets.UTF_8;

public class Client {
    record Answer(int status, String body) {
        String show() { return status + " " + body.substring(0, Math.min(200, body.length())); }
    }

    interface Ask { Answer ask(String url, String form) throws Exception; }

    static final HttpClient CLIENT = HttpClient.newHttpClient();

    static Answer byHttpClient(String url, String form) throws Exception {
        var request = HttpRequest.newBuilder(URI.create(url));
        if (form != null) request.header("Content-Type", "application/x-www-form-urlencoded").POST(HttpRequest.BodyPublishers.ofString(form));
        var answer = CLIENT.send(request.build(), BodyHandlers.ofString());
        return new Answer(answer.statusCode(), answer.body());
    }

    static Answer byConnection(String url, String form) throws Exception {
        var connection = (HttpURLConnection) new URL(url).openConnection();
        if (form != null) {
            connection.setDoOutput(true);
            connection.getOutputStream().write(form.getBytes(UTF_8));
        }
        int status = connection.getResponseCode();
        try (InputStream body = status < 400 ? connection.getInputStream() : connection.getErrorStream()) {
            return new Answer(status, new String(body.readAllBytes(), UTF_8));
        }
    }

    static String attempt(Ask client, String base, String key, String directory) throws Exception {
        for (String name : new String[] {"plain", "umlaut", "large"}) {
            String value = Files.readString(Path.of(directory, name));
            Answer answer = client.ask(base + "/set", "key=" + key + name + "&value=" + URLEncoder.encode(value, UTF_8));
            if (answer.status != 200) return "set of " + name + ": " + answer.show();
            answer = client.ask(base + "/get?key=" + key + name, null);
            if (answer.status != 200 || !answer.body.equals(value)) return "get of " + name + ": " + answer.show();
        }
        Answer answer = client.ask(base + "/get?key=" + key + "missing", null);
        return answer.status == 404 ? "ok" : "missing key: " + answer.show();
    }

    public static void main(String[] args) {
        Ask client = args[0].equals("HttpClient") ? Client::byHttpClient : Client::byConnection;
        for (int i = 2; i < args.length; i++) {
            String[] way = args[i].split("=", 2);
            String verdict;
            try {
                verdict = attempt(client, way[1], args[0] + "." + way[0] + ".", args[1]);
            } catch (Exception error) {
                verdict = error.toString();
            }
            System.out.println(way[0] + "\t" + verdict);
        }
    }
}
