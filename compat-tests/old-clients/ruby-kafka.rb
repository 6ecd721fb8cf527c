# Cases for ruby-kafka: `ruby-kafka.rb BOOTSTRAP TOPIC`. Prints `ok NAME` or `not ok NAME: REASON`, and `end` last.
require "kafka"
require "timeout"

BOOTSTRAP, TOPIC = ARGV
KAFKA = Kafka.new([BOOTSTRAP], client_id: "ruby-kafka")

def check(name, &block)
  Timeout.timeout(25, &block)
  puts "ok #{name}"
rescue StandardError => error
  puts "not ok #{name}: #{error.inspect.tr("\n", " ")}"
end

def same(actual, expected)
  raise "#{actual.inspect} instead of #{expected.inspect}" unless actual == expected
end

def produce(partition, codec, values)
  producer = KAFKA.producer(compression_codec: codec)
  values.each { |value| producer.produce(value, topic: TOPIC, partition: partition) }
  producer.deliver_messages
end

# Joins the group, reads from its offsets, and commits.
def consume(count)
  consumer = KAFKA.consumer(group_id: TOPIC)
  consumer.subscribe(TOPIC)
  read = []
  consumer.each_message(max_wait_time: 0.1) do |message|
    read << "#{message.partition}/#{message.offset} #{message.value}"
    consumer.stop if read.size == count
  end
  read.sort
end

check "creates and describes a topic" do
  KAFKA.create_topic(TOPIC, num_partitions: 1, config: { "retention.ms" => "5000000" })
  same KAFKA.describe_topic(TOPIC, ["retention.ms"]), { "retention.ms" => "5000000" }
end

check "alters it and adds a partition" do
  KAFKA.alter_topic(TOPIC, "retention.ms" => "6000000")
  sleep 0.02 until KAFKA.describe_topic(TOPIC, ["retention.ms"]) == { "retention.ms" => "6000000" }
  KAFKA.create_partitions_for(TOPIC, num_partitions: 2)
  same KAFKA.partitions_for(TOPIC), 2
end

check "produces with and without gzip" do
  produce(0, nil, %w[a b])
  produce(1, :gzip, %w[c d])
  same KAFKA.last_offsets_for(TOPIC), { TOPIC => { 0 => 1, 1 => 1 } }
end

check "consumes in a group" do
  same consume(4), ["0/0 a", "0/1 b", "1/0 c", "1/1 d"]
end

check "the next member continues at the committed offsets" do
  produce(0, nil, %w[e])
  same consume(1), ["0/2 e"]
end

check "deletes the topic" do
  KAFKA.delete_topic(TOPIC)
  sleep 0.02 while KAFKA.topics.include?(TOPIC)
end

puts "end"
