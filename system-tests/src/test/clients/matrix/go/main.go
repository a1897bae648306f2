// The client matrix's applications for the Go clients. Application.java has the protocol.
// The first argument names the client.
package main

import (
	"bufio"
	"fmt"
	"log"
	"os"
	"strings"
)

// A client starts to consume the topics, and returns the function that writes to the first.
type client func(servers []string, topics []string) func(partition int, key string)

func reportRead(topic string, partition int, offset int64, key []byte) {
	fmt.Printf("read %s %d %d %s\n", topic, partition, offset, key)
}

func reportWrite(key string, err error) {
	if err != nil {
		log.Println(key, err)
	} else {
		fmt.Println("acked", key)
	}
}

func require(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	start := map[string]client{"kafka-go": startKafkaGo, "Sarama": startSarama}[os.Args[1]]
	write := start(strings.Split(os.Args[2], ","), os.Args[3:])
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var partition int
		var key string
		_, err := fmt.Sscan(lines.Text(), &partition, &key)
		require(err)
		go write(partition, key)
	}
}
