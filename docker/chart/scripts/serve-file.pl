# serve-file.pl PORT FILE: returns once the port is open, and then serves the file over HTTP until the container ends.
use strict;
use IO::Socket::IP;

my ($port, $path) = @ARGV;
my @options = (LocalPort => $port, Listen => 64, ReuseAddr => 1, GetAddrInfoFlags => 0);
my $server = IO::Socket::IP->new(@options, LocalHost => '::', V6Only => 0)
  || IO::Socket::IP->new(@options, LocalHost => '0.0.0.0')
  || die "Cannot listen on port $port: $@\n";
exit if fork // die "Cannot fork: $!\n";
# A hook has not ended while its output is open.
open $_, '+<', '/dev/null' for *STDIN, *STDOUT, *STDERR;
# The alarm interrupts the read from a client that sends nothing.
$SIG{ALRM} = $SIG{PIPE} = sub { };
while (1) {
  my $client = $server->accept or next;
  alarm 1;
  sysread $client, my $request, 8192;
  alarm 0;
  open my $file, '<', $path or next;
  print $client "HTTP/1.0 200 OK\r\n\r\n", <$file>;
}
