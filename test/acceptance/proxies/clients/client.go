// Go's HTTP client; README.md says what it does.
package main

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
)

func read(response *http.Response, err error) (int, string) {
	if err != nil {
		return 0, err.Error()
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return 0, err.Error()
	}
	return response.StatusCode, string(body)
}

func attempt(base, key, directory string) string {
	for _, name := range []string{"plain", "umlaut", "large"} {
		value, _ := os.ReadFile(directory + "/" + name)
		status, body := read(http.PostForm(base+"/set", url.Values{"key": {key + name}, "value": {string(value)}}))
		if status != 200 {
			return fmt.Sprintf("set of %s: %d %.200s", name, status, body)
		}
		status, body = read(http.Get(base + "/get?key=" + key + name))
		if status != 200 || body != string(value) {
			return fmt.Sprintf("get of %s: %d %.200s", name, status, body)
		}
	}
	if status, body := read(http.Get(base + "/get?key=" + key + "missing")); status != 404 {
		return fmt.Sprintf("missing key: %d %.200s", status, body)
	}
	return "ok"
}

func main() {
	for _, each := range os.Args[3:] {
		route, base, _ := strings.Cut(each, "=")
		fmt.Printf("%s\t%s\n", route, attempt(base, "go."+route+".", os.Args[2]))
	}
}
