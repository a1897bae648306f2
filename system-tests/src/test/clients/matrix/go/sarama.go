package main

import (
	"context"
	"log"
	"time"

	"github.com/IBM/sarama"
)

// Consume returns at each rebalance and error, and leaves the backoff to the application.
const rejoinBackoff = 100 * time.Millisecond

type member struct{}

func (member) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (member) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (member) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for record := range claim.Messages() {
		reportRead(record.Topic, int(record.Partition), record.Offset, record.Key)
		session.MarkMessage(record, "")
	}
	return nil
}

func startSarama(servers []string, topics []string) func(int, string) {
	sarama.Logger = log.Default()
	config := sarama.NewConfig()
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Producer.Return.Successes = true

	group, err := sarama.NewConsumerGroup(servers, topics[0], config)
	require(err)
	go func() {
		for {
			if err := group.Consume(context.Background(), topics, member{}); err != nil {
				log.Println(err)
				time.Sleep(rejoinBackoff)
			}
		}
	}()

	producer, err := sarama.NewSyncProducer(servers, config)
	require(err)
	return func(partition int, key string) {
		text := sarama.StringEncoder(key)
		_, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: topics[0], Partition: int32(partition), Key: text, Value: text})
		reportWrite(key, err)
	}
}
