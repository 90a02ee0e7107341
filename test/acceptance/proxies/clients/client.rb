# Ruby's HTTP client; README.md says what it does.
require 'net/http'

def attempt(base, key, directory)
  %w[plain umlaut large].each do |name|
    value = File.binread("#{directory}/#{name}")
    answer = Net::HTTP.post_form(URI("#{base}/set"), 'key' => key + name, 'value' => value)
    return "set of #{name}: #{answer.code} #{answer.body[0, 200]}" unless answer.code == '200'
    answer = Net::HTTP.get_response(URI("#{base}/get?key=#{key}#{name}"))
    return "get of #{name}: #{answer.code} #{answer.body[0, 200]}" unless answer.code == '200' && answer.body.b == value
  end
  answer = Net::HTTP.get_response(URI("#{base}/get?key=#{key}missing"))
  answer.code == '404' ? 'ok' : "missing key: #{answer.code} #{answer.body[0, 200]}"
end

client, directory, *ways = ARGV
ways.each do |each|
  way, base = each.split('=', 2)
  verdict = begin attempt(base, "#{client}.#{way}.", directory) rescue $!.inspect end
  puts "#{way}\t#{verdict}"
end
