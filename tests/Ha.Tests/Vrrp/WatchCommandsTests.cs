using System.Buffers.Binary;
using Ha.Cli;

namespace Ha.Tests.Vrrp;

/// <summary>What libpcap has to read: skipped where it is not installed.</summary>
public sealed class WatchCommandsTests
{
    private const uint Section = 0x0a0d0d0a;

    [Fact, Requires(Need.Libpcap)]
    public async Task A_capture_of_the_next_generation_is_read_as_one_of_the_old_form()
    {
        var (old, next) = (Path.GetTempFileName(), Path.GetTempFileName());
        var frame = Ha.Resources.Agents.Vip.AnnouncementCodec.GratuitousArp(
            System.Net.IPAddress.Parse("10.0.0.100"), System.Net.NetworkInformation.PhysicalAddress.Parse("02:00:00:00:00:01"));
        await File.WriteAllBytesAsync(old, CaptureFile.Of(0xa1b2c3d4, false, 1, (5, 0, frame), (5, 250_000, frame)));
        await File.WriteAllBytesAsync(next, NextGeneration((5_000_000, frame), (5_250_000, frame)));
        try
        {
            var expected = await Run("vrrp", "decode", old);
            Assert.Contains("\"gratuitous\":true", expected.Output, StringComparison.Ordinal);
            Assert.Equal(expected, await Run("vrrp", "decode", next));
            var watched = await Run("arp", "watch", "--read", next, "--json");
            Assert.Equal((0, ""), (watched.Code, watched.Error));
            Assert.Contains("\"kind\":\"has\",\"subject\":\"10.0.0.100\",\"by\":\"02:00:00:00:00:01\"", watched.Output, StringComparison.Ordinal);
        }
        finally
        {
            File.Delete(old);
            File.Delete(next);
        }
    }

    [Theory, Requires(Need.Libpcap)]
    [InlineData("vrrp watch", 64, "Specify either an interface")]
    [InlineData("vrrp watch none0", 69, "Interface 'none0' does not exist")]
    [InlineData("arp watch lo 10.0.0", 64, "'10.0.0' is not a valid IP address")]
    [InlineData("arp watch --read /nowhere/x.pcap", 65, "/nowhere/x.pcap")]
    public async Task What_cannot_be_watched_is_refused_in_a_sentence(string command, int code, string expected)
    {
        var run = await Run(command.Split(' '));
        Assert.Equal((code, ""), (run.Code, run.Output));
        Assert.Contains(expected, run.Error, StringComparison.Ordinal);
    }

    private static async Task<(int Code, string Output, string Error)> Run(params string[] words)
    {
        using var output = new StringWriter();
        using var error = new StringWriter();
        var code = await CommandTree.Run(words, output, error);
        return (code, output.ToString(), error.ToString());
    }

    // A section, an interface, and a block for each frame. Source: the draft of the IETF's opsawg on pcapng, section 4.
    private static byte[] NextGeneration(params (long Microseconds, byte[] Frame)[] frames)
    {
        using var file = new MemoryStream();
        Write(file, Section, [0x4d, 0x3c, 0x2b, 0x1a, 1, 0, 0, 0, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff]);
        Write(file, 1, [1, 0, 0, 0, 0, 0, 4, 0]);
        foreach (var (microseconds, frame) in frames)
        {
            var block = new byte[20 + ((frame.Length + 3) / 4 * 4)];
            BinaryPrimitives.WriteUInt32LittleEndian(block.AsSpan(4), (uint)(microseconds >> 32));
            BinaryPrimitives.WriteUInt32LittleEndian(block.AsSpan(8), (uint)microseconds);
            BinaryPrimitives.WriteInt32LittleEndian(block.AsSpan(12), frame.Length);
            BinaryPrimitives.WriteInt32LittleEndian(block.AsSpan(16), frame.Length);
            frame.CopyTo(block, 20);
            Write(file, 6, block);
        }

        return file.ToArray();
    }

    private static void Write(MemoryStream file, uint type, byte[] body)
    {
        var number = new byte[4];
        foreach (var value in (uint[])[type, (uint)body.Length + 12])
        {
            BinaryPrimitives.WriteUInt32LittleEndian(number, value);
            file.Write(number);
        }

        file.Write(body);
        file.Write(number);
    }
}
