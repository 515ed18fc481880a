// Settings with a fallback: reads a setting from the first node that answers, and keeps working with the default if none does.
//
// Usage: go run examples/settings/main.go [URL]...
package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strings"
	"time"
)

var client = http.Client{Timeout: 2 * time.Second}

// Setting returns the value of a key. All nodes hold all data, so any of them will do.
func Setting[T any](nodes []string, key string, fallback T) (T, error) {
	failures := []error{}
	for _, node := range nodes {
		answer, err := client.Get(node + "/kv/" + key)
		if err != nil {
			failures = append(failures, err)
			continue
		}
		defer answer.Body.Close()
		if answer.StatusCode != http.StatusOK {
			return fallback, nil
		}
		value := fallback
		return value, json.NewDecoder(answer.Body).Decode(&value)
	}
	return fallback, fmt.Errorf("no node answers: %v", failures)
}

func main() {
	nodes := []string{"http://127.0.0.1:8080"}
	if len(os.Args) > 1 {
		nodes = os.Args[1:]
	}
	request, _ := http.NewRequest("PUT", nodes[len(nodes)-1]+"/kv/settings/limit", strings.NewReader("25"))
	if answer, err := client.Do(request); err == nil {
		answer.Body.Close()
	}
	limit, _ := Setting(nodes, "settings/limit", 10)
	color, _ := Setting(nodes, "settings/color", "blue")
	fmt.Println("limit:", limit, "color:", color)
}
