# Perl's HTTP clients; README.md says what they do.
use strict; use warnings;

my %clients = (
    lwp => sub {
        require LWP::UserAgent;
        my $agent = LWP::UserAgent->new(keep_alive => 1);
        sub { my ($url, $form) = @_; my $response = $form ? $agent->post($url, $form) : $agent->get($url); ($response->code, $response->content) };
    },
    tiny => sub {
        require HTTP::Tiny;
        my $agent = HTTP::Tiny->new;
        # post_form takes text, not bytes.
        sub { my ($url, $form) = @_; utf8::decode($form->{value}) if $form; my $response = $form ? $agent->post_form($url, $form) : $agent->get($url); ($response->{status}, $response->{content}) };
    },
);

sub attempt {
    my ($send, $base, $key, $directory) = @_;
    for my $name (qw(plain umlaut large)) {
        open my $file, '<:raw', "$directory/$name" or die $!;
        my $value = do { local $/; <$file> };
        my ($status, $body) = $send->("$base/set", { key => "$key$name", value => $value });
        return "set of $name: $status " . substr($body, 0, 200) if $status != 200;
        ($status, $body) = $send->("$base/get?key=$key$name");
        return "get of $name: $status " . substr($body, 0, 200) if $status != 200 || $body ne $value;
    }
    my ($status, $body) = $send->("$base/get?key=${key}missing");
    return $status == 404 ? 'ok' : "missing key: $status " . substr($body, 0, 200);
}

my ($client, $directory, @routes) = @ARGV;
my $send = $clients{$client}->();
for (@routes) {
    my ($route, $base) = split /=/, $_, 2;
    print "$route\t", (eval { attempt($send, $base, "$client.$route.", $directory) } // $@ =~ s/\n.*//sr), "\n";
}
