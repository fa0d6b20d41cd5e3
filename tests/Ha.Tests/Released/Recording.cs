using System.Text.Json;
using System.Text.Json.Nodes;
using Ha.Api.Replies;
using Ha.Health.Records;
using Ha.InformationBase.Records;

namespace Ha.Tests.Released;

/// <summary>What the commands of one release printed about its sample.</summary>
internal sealed class Recording(string release)
{
    public string Text(string file) => File.ReadAllText(SampleNode.Recorded(file, release)).TrimEnd();

    /// <summary>Asserts that the reply has every recorded field and value, except for the ignored fields.</summary>
    public void AssertSame<T>(string file, T reply, params string[] ignored) => ReleasedSampleTests.AssertSame(
        JsonNode.Parse(Text(file)), JsonSerializer.SerializeToNode(reply, typeof(T), ReplyJson.Default), ignored);

    public void AssertRecordsAreReadable() => Assert.All(
        JsonNode.Parse(Text("records.json"))!["records"]!.AsArray(),
        record => Assert.True(
            RecordRegistry.Find($"{record!["node"]}" == "" ? RecordScope.Cluster : RecordScope.Node, $"{record["name"]}")
                ?.IsReadable($"{record["value"]}"),
            $"{record}"));
}
