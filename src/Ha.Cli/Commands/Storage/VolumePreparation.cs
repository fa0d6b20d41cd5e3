namespace Ha.Cli.Commands.Storage;

/// <summary>Creates a <see cref="Volume"/> on this host, and leaves it down for the cluster to start. After a failure,
/// it takes back what it has done. The directory is renamed last, so it is unchanged then.</summary>
/// <param name="volume">What to create.</param>
/// <param name="run">Runs a program with its arguments, and returns its output. A failure is an
/// <see cref="IOException"/>.</param>
/// <param name="write">Writes a text to a path.</param>
/// <param name="progress">Gets a sentence before each step that can take long.</param>
internal sealed class VolumePreparation(
    Volume volume, Func<string[], Task<string>> run, Action<string, string> write, Action<string> progress)
{
    private readonly Stack<string[]> _undo = new();

    /// <summary>Prepares the volume.</summary>
    /// <param name="hasDirectory">False if the directory does not exist yet.</param>
    /// <param name="cancel">Takes effect between two steps.</param>
    public async Task Run(bool hasDirectory, CancellationToken cancel)
    {
        try
        {
            await run(["modprobe", "drbd"]);
            var isDrbd9 = !(await run(["cat", "/sys/module/drbd/version"])).StartsWith('8');
            await run(["install", "-d", "-m", "700", Path.GetDirectoryName(volume.Image)!]);
            _undo.Push(["rm", "-f", volume.UnfinishedMark]);
            write(volume.UnfinishedMark, "");
            await (volume.Disk is null ? AttachImage() : Task.CompletedTask);
            _undo.Push(["rm", "-f", volume.ResourceFile]);
            write(volume.ResourceFile, volume.ResourceText(isDrbd9, isManaged: false));
            _undo.Push(["wipefs", "--all", volume.Backing]);
            await run(["drbdadm", "create-md", "--force", volume.Name]);
            await (volume.IsFirst ? Fill(hasDirectory) : Task.CompletedTask);
            write(volume.ResourceFile, volume.ResourceText(isDrbd9, isManaged: true));
            await run(["drbdadm", "dump", volume.Name]);
            cancel.ThrowIfCancellationRequested();
            await run(["rm", volume.UnfinishedMark]);
            await (hasDirectory ? run(["mv", "-T", volume.Directory, volume.Aside]) : Task.CompletedTask);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            await Undo();
            throw;
        }

        await run(["install", "-d", "-m", "755", volume.Directory]);
        await run(["sync"]);
    }

    /// <summary>Removes what a preparation has left that was killed, or whose host lost power. A disk is not erased,
    /// because it may have been used since.</summary>
    public async Task DiscardUnfinished()
    {
        progress($"Removing the unfinished preparation of {volume.Name}. The directory is unchanged.");
        string[][] mayNotApply =
        [
            ["umount", volume.FillPoint], ["rmdir", volume.FillPoint], ["drbdadm", "down", volume.Name],
            ["systemctl", "disable", "--now", volume.Unit], ["losetup", "--detach", (volume with { Disk = null }).Backing],
        ];
        foreach (var words in mayNotApply)
        {
            await ((Task)run(words)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await run(["rm", "-f", volume.ResourceFile, volume.UnitFile, volume.Image, volume.UnfinishedMark]);
    }

    // A sparse file would fail writes when its file system is full.
    private async Task AttachImage()
    {
        _undo.Push(["rm", "-f", volume.Image]);
        await run(["fallocate", "--length", $"{volume.Bytes}", volume.Image]);
        _undo.Push(["rm", "-f", volume.UnitFile]);
        write(volume.UnitFile, volume.UnitText());
        _undo.Push(["systemctl", "disable", "--now", volume.Unit]);
        await run(["systemctl", "enable", "--now", volume.Unit]);
        _undo.Push(["losetup", "--detach", volume.Backing]);
    }

    // The forced promotion makes this copy the source of the first synchronization.
    private async Task Fill(bool hasDirectory)
    {
        var (before, point) = (_undo.Count, volume.FillPoint);
        _undo.Push(["drbdadm", "down", volume.Name]);
        await run(["drbdadm", "up", volume.Name]);
        await run(["drbdadm", "primary", "--force", volume.Name]);
        progress($"Creating a file system on {volume.Device}.");
        await run(["mkfs.ext4", "-q", "-m", "0", "-E", "nodiscard", volume.Device]);
        if (hasDirectory)
        {
            progress($"Copying {volume.Directory}.");
            await run(["mkdir", "-p", point]);
            _undo.Push(["rmdir", point]);
            await run(["mount", volume.Device, point]);
            _undo.Push(["umount", point]);
            await run(["cp", "-a", "-T", volume.Directory, point]);
        }

        // A failure here must not be ignored, because the copy may be incomplete.
        while (_undo.Count > before)
        {
            await run(_undo.Peek());
            _undo.Pop();
        }
    }

    private async Task Undo()
    {
        while (_undo.Count > 0)
        {
            try
            {
                await run(_undo.Pop());
            }
            catch (IOException e)
            {
                progress($"A step could not be taken back: {e.Message}");
            }
        }
    }
}
