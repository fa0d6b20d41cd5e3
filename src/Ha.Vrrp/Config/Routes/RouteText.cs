using System.Net;
using Ha.InformationBase.Model;

namespace Ha.Vrrp.Config.Routes;

/// <summary>Parses a route in the syntax of <c>ip route add</c>, plus keepalived's extra keywords <c>gw</c> and
/// <c>or</c>. See ip-route(8) and keepalived.conf(5).</summary>
public static class RouteText
{
    private static readonly Dictionary<string, int> s_metrics = new(StringComparer.Ordinal)
    {
        ["mtu"] = 2, ["window"] = 3, ["ssthresh"] = 6, ["cwnd"] = 7, ["advmss"] = 8, ["reordering"] = 9, ["hoplimit"] = 10,
        ["initcwnd"] = 11, ["initrwnd"] = 14, ["quickack"] = 15,
    };

    private static readonly Dictionary<string, byte> s_scopes = new(StringComparer.Ordinal)
    {
        ["global"] = 0, ["site"] = 200, ["link"] = 253, ["host"] = 254, ["nowhere"] = 255,
    };

    /// <summary>Parses a route.</summary>
    /// <returns>The route and an empty string, or null and an error message.</returns>
    public static (Route? Route, string Problem) Read(string text)
    {
        var reading = new Parser(new WordCursor(text));
        return reading.Parse();
    }

    private sealed class Parser(WordCursor words)
    {
        private readonly List<RouteHop> _hops = [];
        private readonly List<RouteMetric> _metrics = [];
        private Route _route = new() { To = new NetworkPrefix(IPAddress.None, -1) };
        private string _device = "";
        private bool _isOnLink;
        private bool _isInHop;

        public (Route? Route, string Problem) Parse()
        {
            while (words.TryNext(out var word))
            {
                if (!TakeHop(word) && !TakeNumber(word))
                {
                    Take(word);
                }
            }

            if (words.Problem.Length > 0)
            {
                return (null, words.Problem);
            }

            if (_route.To.Length < 0)
            {
                return (null, "the destination is missing; write a route such as 10.1.0.0/16 via 192.0.2.1");
            }

            var isReached = _route.Kind is "unicast" or "local";
            if (isReached && _hops.Count == 0 && _device.Length == 0)
            {
                return (null, "a gateway (via) or an interface (dev) is required");
            }

            var hops = _hops.Count > 0 || !isReached ? _hops : [new RouteHop(null, "", 1, false)];
            return (_route with
            {
                To = _route.To.Length == 0 && words.IsIpv6 == true
                    ? new NetworkPrefix(IPAddress.IPv6Any, 0) : _route.To,
                Hops = hops.Select(hop => hop with
                {
                    Device = hop.Device.Length > 0 ? hop.Device : _device,
                    IsOnLink = hop.IsOnLink || _isOnLink,
                }).ToValueList(),
                Metrics = _metrics.ToValueList(),
            }, "");
        }

        private void Take(string word)
        {
            switch (word)
            {
                case "unicast" or "local" or "blackhole" or "unreachable" or "prohibit" or "throw" when _route.To.Length < 0:
                    _route = _route with { Kind = word };
                    break;
                case "to":
                    TakePrefix(words.Text(word));
                    break;
                case "src":
                    _route = _route with { Source = words.Address(word) };
                    break;
                case "table":
                    _route = _route with { Table = words.Text(word) };
                    break;
                case "scope":
                    var scope = words.Text(word);
                    if (s_scopes.TryGetValue(scope, out var known))
                    {
                        _route = _route with { Scope = known };
                    }
                    else
                    {
                        words.Fail($"'{scope}' is not a valid scope; use one of {string.Join(", ", s_scopes.Keys)}");
                    }

                    break;
                case "prepend" or "append" or "add":
                    _route = _route with
                    {
                        Place = word switch { "append" => RoutePlace.Last, "add" => RoutePlace.Alone, _ => RoutePlace.First },
                    };
                    break;
                case "inet" or "inet6":
                    words.Family(word);
                    break;
                default:
                    TakePrefix(word);
                    break;
            }
        }

        private void TakePrefix(string word)
        {
            if (_route.To.Length >= 0)
            {
                words.Fail($"'{word}' is not a supported keyword");
            }
            else if (words.Prefix(word) is { } prefix)
            {
                _route = _route with { To = prefix };
            }
        }

        private bool TakeNumber(string word)
        {
            switch (word)
            {
                case "metric" or "priority" or "preference":
                    _route = _route with { Priority = words.Number(word) };
                    return true;
                case "tos" or "dsfield":
                    _route = _route with { Tos = (byte)words.Number(word, 255, isHexadecimal: true) };
                    return true;
                default:
                    if (!s_metrics.TryGetValue(word, out var number))
                    {
                        return false;
                    }

                    var isLocked = words.Skip("lock");
                    _metrics.Add(new RouteMetric(number, words.Number(word), isLocked));
                    return true;
            }
        }

        private bool TakeHop(string word)
        {
            switch (word)
            {
                case "nexthop":
                    _isInHop = true;
                    _hops.Add(new RouteHop(null, "", 1, false));
                    break;
                case "via" or "gw" or "or" when _isInHop:
                    _hops[^1] = _hops[^1] with { Via = words.Address(word) };
                    break;
                case "via" or "gw" or "or":
                    _hops.Add(new RouteHop(words.Address(word), "", 1, false));
                    break;
                case "dev" or "oif" when _isInHop:
                    _hops[^1] = _hops[^1] with { Device = words.Device(word) };
                    break;
                case "dev" or "oif":
                    _device = words.Device(word);
                    break;
                case "weight" when _hops.Count > 0:
                    _hops[^1] = _hops[^1] with { Weight = Math.Max(1, (int)words.Number(word, 256)) };
                    break;
                case "onlink" when _isInHop:
                    _hops[^1] = _hops[^1] with { IsOnLink = true };
                    break;
                case "onlink":
                    _isOnLink = true;
                    break;
                default:
                    return false;
            }

            return true;
        }
    }
}
