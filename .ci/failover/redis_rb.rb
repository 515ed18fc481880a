# Writes through the Sentinels on the given ports; see main.py.
require "redis"

$stdout.sync = true
sentinels = ARGV.map { |port| { host: "127.0.0.1", port: port.to_i } }
client = Redis.new(url: "redis://mymaster", sentinels: sentinels, role: :master)
loop do
  begin
    client.set("redis-rb", 1)
    puts "ok"
  rescue Redis::BaseError
    puts "failed"
  end
  sleep 0.01
end
