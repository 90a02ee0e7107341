<?php // PHP's HTTP clients; README.md says what they do.
function send(string $client, string $method, string $url, ?array $form): array {
    if ($client === 'curl') {
        $curl = curl_init($url);
        curl_setopt($curl, CURLOPT_RETURNTRANSFER, true);
        if ($form !== null) curl_setopt($curl, CURLOPT_POSTFIELDS, $form); // multipart
        $body = curl_exec($curl);
        return [curl_getinfo($curl, CURLINFO_RESPONSE_CODE), $body === false ? curl_error($curl) : $body];
    }
    $options = ['method' => $method, 'ignore_errors' => true];
    if ($form !== null) $options += ['header' => 'Content-Type: application/x-www-form-urlencoded', 'content' => http_build_query($form)];
    $body = file_get_contents($url, false, stream_context_create(['http' => $options]));
    return [(int) explode(' ', $http_response_header[0])[1], $body];
}

function attempt(string $client, string $base, string $key, string $directory): string {
    foreach (['plain', 'umlaut', 'large'] as $name) {
        $value = file_get_contents("$directory/$name");
        [$status, $body] = send($client, 'POST', "$base/set", ['key' => $key . $name, 'value' => $value]);
        if ($status !== 200) return "set of $name: $status " . substr($body, 0, 200);
        [$status, $body] = send($client, 'GET', "$base/get?key=$key$name", null);
        if ($status !== 200 || $body !== $value) return "get of $name: $status " . substr($body, 0, 200);
    }
    [$status, $body] = send($client, 'GET', "$base/get?key={$key}missing", null);
    return $status === 404 ? 'ok' : "missing key: $status " . substr($body, 0, 200);
}

[, $client, $directory] = $argv;
foreach (array_slice($argv, 3) as $each) {
    [$route, $base] = explode('=', $each, 2);
    echo $route, "\t", attempt($client, $base, "php-$client.$route.", $directory), "\n";
}
