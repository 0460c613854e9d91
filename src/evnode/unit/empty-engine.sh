#!/bin/sh
# Runs an EVM node, whose command follows, beside an execution client that knows only empty blocks. So the node makes
# and follows blocks, and the host's real client never hears of them. The client ends with the node.
set -eu
# shellcheck disable=SC2016 # Perl expands this text.
exec perl -MIO::Socket::INET -e '
  my $listener = IO::Socket::INET->new(LocalAddr => "127.0.0.1", Listen => 16, Timeout => 1) or die "$!\n";
  my ($node, $url) = ($$, "http://127.0.0.1:" . $listener->sockport);
  if (fork // die "$!\n") { exec @ARGV, "--evm.eth-url=$url", "--evm.engine-url=$url" or die "$!\n" }
  sub zeros { my $bytes = shift; map { qq("$_":"0x) . "00" x $bytes . q(") } @_ }
  my $shared = join ",", zeros(32, qw(parentHash stateRoot receiptsRoot)), zeros(256, "logsBloom"), zeros(0, "extraData"),
    q("transactions":[]), map { qq("$_":"0x1") } qw(gasLimit gasUsed timestamp baseFeePerGas);
  my $header = join ",", $shared, zeros(32, qw(hash sha3Uncles transactionsRoot)), q("difficulty":"0x0");
  my $payload = join ",", $shared, zeros(32, qw(blockHash prevRandao)), zeros(20, "feeRecipient");
  my $head = 0;
  sub block { $_[0] > $head ? "null" : sprintf q({%s,"number":"0x%x"}), $header, $_[0] }
  sub result {
    local $_ = shift;
    return q({"payloadStatus":{"status":"VALID"},"payloadId":"0x0000000000000001"}) if /engine_forkchoiceUpdated/;
    return sprintf q({"executionPayload":{%s,"blockNumber":"0x%x"},"blockValue":"0x0","executionRequests":[]}), $payload, $head + 1
      if /engine_getPayload/;
    if (/engine_newPayload.*"blockNumber":"0x(\w+)"/) { $head = hex $1; return q({"status":"VALID"}) }
    return block(/"0x(\w+)"/ ? hex $1 : $head) if /eth_getBlockByNumber/;
    return /txpoolExt_getTxs/ ? "[]" : undef;
  }
  while (getppid == $node) {
    my $client = $listener->accept or next;
    my ($length, $body) = (0, "");
    while (<$client>) { $length = $1 if /^content-length: *(\d+)/i; last if /^\r?$/ }
    read $client, $body, $length;
    my ($id) = $body =~ /"id":(\d+)/;
    my $result = result($body);
    my $answer = defined $result ? qq("result":$result) : q("error":{"code":-32601,"message":"Method not found"});
    $answer = qq({"jsonrpc":"2.0","id":$id,$answer});
    print $client "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Type: application/json\r\nContent-Length: ", length $answer, "\r\n\r\n$answer";
  }
' -- "$@"
