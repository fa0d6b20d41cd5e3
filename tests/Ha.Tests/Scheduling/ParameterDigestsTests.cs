using System.Security.Cryptography;
using System.Text;
using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Actions;

namespace Ha.Tests.Scheduling;

public sealed class ParameterDigestsTests
{
    [Fact]
    public void Texts_of_every_length_have_the_digest_that_others_work_out()
    {
        for (var length = 0; length < 200; length++)
        {
            var text = string.Concat(Enumerable.Range(0, length).Select(at => (char)(' ' + at)));
#pragma warning disable CA5351 // Compared with, not relied on.
            Assert.Equal(Convert.ToHexStringLower(MD5.HashData(Encoding.UTF8.GetBytes(text))), Md5Text.Of(text));
#pragma warning restore CA5351
        }
    }
}
