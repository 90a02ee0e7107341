# Ruby's HTTP client; README.md says what it does.
require 'net/http'

def attempt(base, key, directory)
  %w[plain umlaut large].each do |name|
    value = File.binread("#{directory}/#{name}")
    response = Net::HTTP.post_form(URI("#{base}/set"), 'key' => key + name, 'value' => value)
    return "set of #{name}: #{response.code} #{response.body[0, 200]}" unless response.code == '200'
    response = Net::HTTP.get_response(URI("#{base}/get?key=#{key}#{name}"))
    return "get of #{name}: #{response.code} #{response.body[0, 200]}" unless response.code == '200' && response.body.b == value
  end
  response = Net::HTTP.get_response(URI("#{base}/get?key=#{key}missing"))
  response.code == '404' ? 'ok' : "missing key: #{response.code} #{response.body[0, 200]}"
end

client, directory, *routes = ARGV
routes.each do |each|
  route, base = each.split('=', 2)
  verdict = begin attempt(base, "#{client}.#{route}.", directory) rescue $!.inspect end
  puts "#{route}\t#{verdict}"
end
