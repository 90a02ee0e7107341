# Perl's HTTP clients; README.md says what they do.
use strict; use warnings;

my %clients = (
    lwp => sub {
        require LWP::UserAgent;
        my $agent = LWP::UserAgent->new(keep_alive => 1);
        sub { my ($url, $form) = @_; my $answer = $form ? $agent->post($url, $form) : $agent->get($url); ($answer->code, $answer->content) };
    },
    tiny => sub {
        require HTTP::Tiny;
        my $agent = HTTP::Tiny->new;
        # it takes text, not bytes
        sub { my ($url, $form) = @_; utf8::decode($form->{value}) if $form; my $answer = $form ? $agent->post_form($url, $form) : $agent->get($url); ($answer->{status}, $answer->{content}) };
    },
);

sub attempt {
    my ($ask, $base, $key, $directory) = @_;
    for my $name (qw(plain umlaut large)) {
        open my $file, '<:raw', "$directory/$name" or die $!;
        my $value = do { local $/; <$file> };
        my ($status, $body) = $ask->("$base/set", { key => "$key$name", value => $value });
        return "set of $name: $status " . substr($body, 0, 200) if $status != 200;
        ($status, $body) = $ask->("$base/get?key=$key$name");
        return "get of $name: $status " . substr($body, 0, 200) if $status != 200 || $body ne $value;
    }
    my ($status, $body) = $ask->("$base/get?key=${key}missing");
    return $status == 404 ? 'ok' : "missing key: $status " . substr($body, 0, 200);
}

my ($client, $directory, @ways) = @ARGV;
my $ask = $clients{$client}->();
for (@ways) {
    my ($way, $base) = split /=/, $_, 2;
    print "$way\t", (eval { attempt($ask, $base, "$client.$way.", $directory) } // $@ =~ s/\n.*//sr), "\n";
}
