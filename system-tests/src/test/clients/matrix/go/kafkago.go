package main

import (
	"context"
	"log"

	"github.com/segmentio/kafka-go"
)

func startKafkaGo(servers []string, topics []string) func(int, string) {
	reader := kafka.NewReader(kafka.ReaderConfig{
		Brokers: servers, GroupID: topics[0], GroupTopics: topics, ErrorLogger: log.Default(),
	})
	go func() {
		for {
			// ReadMessage would drop a record whose commit fails.
			record, err := reader.FetchMessage(context.Background())
			if err == nil {
				reportRead(record.Topic, record.Partition, record.Offset, record.Key)
				err = reader.CommitMessages(context.Background(), record)
			}
			if err != nil {
				log.Println(err)
			}
		}
	}()

	requested := func(record kafka.Message, _ ...int) int { return record.WriterData.(int) }
	writer := &kafka.Writer{Addr: kafka.TCP(servers...), Topic: topics[0], Balancer: kafka.BalancerFunc(requested)}
	return func(partition int, key string) {
		record := kafka.Message{Key: []byte(key), Value: []byte(key), WriterData: partition}
		reportWrite(key, writer.WriteMessages(context.Background(), record))
	}
}
